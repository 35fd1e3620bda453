package dev.holdfast.spring.test.app;

import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;

/** The application under test. It scans no components: each test imports what it needs. */
@SpringBootConfiguration
@EnableAutoConfiguration
public class NotesApplication {}
