module com.example {
  requires dev.holdfast.core;
  // For the SQL store, which is an automatic module and so cannot require it.
  requires java.sql;
}
