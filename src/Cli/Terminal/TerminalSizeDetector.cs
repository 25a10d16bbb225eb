namespace Cavra.Actors.Cli.Terminal;

internal static class TerminalSizeDetector
{
    // Wide enough that tables written to a file or pipe do not wrap.
    private const int RedirectedWidth = 200;

    /// <summary>Returns the terminal width in columns, or a default if it is unknown.</summary>
    internal static int GetWidth()
    {
        if (Console.IsOutputRedirected) return RedirectedWidth;
        try
        {
            return Console.WindowWidth > 20 ? Console.WindowWidth : 80;
        }
        catch (IOException)
        {
            return 80;
        }
    }

    /// <summary>Returns the terminal height in lines, or 0 if it is unknown.</summary>
    internal static int GetHeight()
    {
        try
        {
            return Console.IsOutputRedirected ? 0 : Console.WindowHeight;
        }
        catch (IOException)
        {
            return 0;
        }
    }
}
