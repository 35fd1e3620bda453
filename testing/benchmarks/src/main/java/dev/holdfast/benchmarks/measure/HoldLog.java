package dev.holdfast.benchmarks.measure;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The times at which one thread held the lock, in order. They come from the monotonic clock, which
 * all processes of one machine share.
 */
public final class HoldLog {

  private static final int FIELDS = 3;
  private static final int INITIAL_CAPACITY = 1 << 12;

  private long[] times = new long[INITIAL_CAPACITY * FIELDS];
  private int size;

  /**
   * Appends a hold.
   *
   * @param acquired when the acquire call returned
   * @param releaseBegin when the release call began
   * @param releaseEnd when the release call returned
   */
  public void add(long acquired, long releaseBegin, long releaseEnd) {
    if ((size + 1) * FIELDS > times.length) {
      times = Arrays.copyOf(times, times.length * 2);
    }
    int offset = size++ * FIELDS;
    times[offset] = acquired;
    times[offset + 1] = releaseBegin;
    times[offset + 2] = releaseEnd;
  }

  int size() {
    return size;
  }

  long acquired(int index) {
    return times[index * FIELDS];
  }

  long releaseBegin(int index) {
    return times[index * FIELDS + 1];
  }

  long releaseEnd(int index) {
    return times[index * FIELDS + 2];
  }

  /** Writes the logs of all threads of a process, replacing the file if it exists. */
  public static void write(List<HoldLog> holds, Path file) throws IOException {
    try (DataOutputStream out =
        new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)))) {
      out.writeInt(holds.size());
      for (HoldLog thread : holds) {
        out.writeInt(thread.size);
        for (int i = 0; i < thread.size * FIELDS; i++) {
          out.writeLong(thread.times[i]);
        }
      }
    }
  }

  /** Reads the logs that {@link #write} wrote, one per thread. */
  public static List<HoldLog> read(Path file) throws IOException {
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(Files.newInputStream(file)))) {
      List<HoldLog> all = new ArrayList<>();
      int threads = in.readInt();
      for (int thread = 0; thread < threads; thread++) {
        HoldLog holds = new HoldLog();
        int size = in.readInt();
        for (int i = 0; i < size; i++) {
          holds.add(in.readLong(), in.readLong(), in.readLong());
        }
        all.add(holds);
      }
      return all;
    }
  }
}
