using System.Runtime.InteropServices;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>
/// Reads from the terminal, and ends the command if it has closed. <see cref="Console"/> does not report that: it then offers keys without
/// end, and returns an unfinished line as if it had been entered.
/// </summary>
internal static partial class Keyboard
{
    internal static bool HasKey => Read(static () => Console.KeyAvailable);

    internal static ConsoleKeyInfo ReadKey() => Read(static () => Console.ReadKey(intercept: true));

    /// <summary>Tells the end of input that the user has typed from the one that a closed terminal causes.</summary>
    internal static void ThrowIfClosed() => Read(static () => true);

    /// <exception cref="OperationCanceledException">The terminal has closed. The command is then canceled, as by SIGHUP.</exception>
    internal static T Read<T>(Func<T> read)
    {
        if (OperatingSystem.IsWindows() || Console.IsInputRedirected)
            return read();
        try
        {
            var input = read();
            if (IsTerminal(0) == 1)
                return input;
        }
        catch (IOException)
        {
            // A read that was waiting when the terminal closed fails.
        }

        ShutdownSignalHandler.Terminate();
        throw new OperationCanceledException("The terminal has closed.");
    }

    [LibraryImport("libc", EntryPoint = "isatty")]
    private static partial int IsTerminal(int descriptor);
}
