module com.example {
  requires dev.holdfast.core;
}
