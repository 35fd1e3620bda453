/**
 * Tests the documentation: compiles and runs its snippets, executes its commands, and checks its
 * links and code references.
 *
 * <p>Every fenced {@code java} or {@code sh} block is executed as written. Code that readers need
 * not see goes into an HTML comment directly before the block:
 *
 * <pre>{@code
 * <!-- test: DIRECTIVE; DIRECTIVE
 * hidden lines before the block
 * ...
 * hidden lines after the block
 * -->
 * }</pre>
 *
 * <p>Everything except the word {@code test:} is optional. The directives are:
 *
 * <ul>
 *   <li>{@code continues}: the block continues the program or script of the previous block
 *   <li>{@code main}: the block is a complete source file, whose {@code main} is run
 *   <li>{@code exit N}: the script exits with code N instead of 0
 *   <li>{@code output}, before a {@code text} block: the expected output of the previous block;
 *       {@code …} matches any text
 *   <li>{@code from CLASS}: the block quotes a class that another test runs, such as a Spring Boot
 *       service. Each of its paragraphs must stand in that class's file, apart from indentation.
 *       Repeat the directive for several classes
 *   <li>{@code not run, REASON}: the block is only compiled, or only parsed
 * </ul>
 *
 * <p>Hidden lines may assert with {@code check(condition)}. The visible lines of a Java block must
 * compile without them; they may use a client named {@code locks} if the page's prose names it.
 *
 * <p>The addresses {@code redis://localhost:6379} and {@code localhost:2379} are replaced with
 * those of a Redis and an etcd server that the test starts. So is an address such as {@code
 * postgresql://localhost/app}, with any login and database. That database has the lock tables,
 * unless the snippet mentions {@code createTables}.
 */
@NullMarked
package dev.holdfast.verification.docs;

import org.jspecify.annotations.NullMarked;
