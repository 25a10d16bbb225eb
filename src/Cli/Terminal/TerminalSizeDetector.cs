namespace Cavra.Actors.Cli.Terminal;

internal static class TerminalSizeDetector
{
    // The width for text that is wrapped even in a file or pipe.
    private const int RedirectedWidth = 200;

    /// <summary>Whether the output goes to a terminal, or <c>COLUMNS</c> sets a width for redirected output.</summary>
    internal static bool HasLimitedWidth => !Console.IsOutputRedirected || ConfiguredWidth is not null;

    private static int? ConfiguredWidth =>
        int.TryParse(Environment.GetEnvironmentVariable("COLUMNS"), CultureInfo.InvariantCulture, out var columns) && columns > 20 ? columns : null;

    /// <summary>Returns the terminal width in columns, or a default if it is unknown.</summary>
    internal static int GetWidth()
    {
        if (Console.IsOutputRedirected) return ConfiguredWidth ?? RedirectedWidth;
        try
        {
            return Console.WindowWidth > 20 ? Console.WindowWidth : ConfiguredWidth ?? 80;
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
