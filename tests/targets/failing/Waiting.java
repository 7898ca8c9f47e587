/** For tests/steps/dump: waits without end. */
public final class Waiting {
    public static void main(String[] arguments) throws InterruptedException {
        Thread.sleep(Long.MAX_VALUE);
    }
}
