/** Tests small applications on plain Spring, also with circular references. */
package dev.holdfast.verification.spring;
