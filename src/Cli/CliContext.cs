using System.Runtime.InteropServices;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Cli.Wrap.Calls;

namespace Cavra.Actors.Cli;

/// <summary>The console streams, environment variables and clock that CLI commands use. Tests supply their own.</summary>
internal sealed record CliContext
{
    /// <summary>Standard output, for command results.</summary>
    internal required TextWriter Out { get; init; }

    /// <summary>Standard error, for errors and status messages.</summary>
    internal required TextWriter Error { get; init; }

    /// <summary>Standard input as text.</summary>
    internal required TextReader In { get; init; }

    /// <summary>Opens standard input as raw bytes, for data such as secrets that must not be decoded into a string.</summary>
    internal Func<Stream> OpenInput { get; init; } = Console.OpenStandardInput;

    /// <summary>Opens standard output for raw bytes. Null unless it is redirected.</summary>
    internal Func<Stream>? OpenOutput { get; init; }

    /// <summary>Returns whether standard input is redirected from a pipe or a file.</summary>
    internal Func<bool> HasPipedInput { get; init; } = () => false;

    /// <summary>Returns whether a running program feeds standard input, as in a pipeline, or null if that is unknown.</summary>
    internal Func<bool?> HasInputProducer { get; init; } = () => false;

    /// <summary>Whether standard output is a terminal. Terminal output uses colors and live updates, and escapes control characters.</summary>
    internal bool IsTerminal { get; init; }

    /// <summary>Whether standard output is a terminal without escape sequences, such as an editor's shell.</summary>
    internal bool IsPlainTerminal { get; init; }

    /// <summary>Whether standard error is a terminal, on which a command can show its progress.</summary>
    internal bool IsErrorTerminal { get; init; }

    /// <summary>Whether standard input is interactive, so that a command can prompt the user.</summary>
    internal bool CanPrompt { get; init; }

    /// <summary>The terminal width in columns.</summary>
    internal int Width { get; init; } = 160;

    /// <summary>Whether tables must fit <see cref="Width"/>. If false, the output goes to a file or pipe and nothing is omitted.</summary>
    internal bool HasLimitedWidth { get; init; }

    /// <summary>The terminal height in lines.</summary>
    internal int Height { get; init; } = 50;

    /// <summary>Reads an environment variable. Returns null if the variable is unset or empty.</summary>
    internal required Func<string, string?> GetVariable { get; init; }

    internal required string CurrentDirectory { get; init; }

    /// <summary>
    /// The command that the user types to start the CLI: the path of a checkout's <c>cavra</c> script, or the installed command.
    /// </summary>
    internal string CommandName => GetCommandName(GetVariable("CAVRA_HOME"), CurrentDirectory);

    internal OSPlatform Platform { get; init; } =
        OperatingSystem.IsLinux() ? OSPlatform.Linux : OperatingSystem.IsWindows() ? OSPlatform.Windows : OSPlatform.OSX;

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Opens a URL in the user's browser. Returns false if there is no browser.</summary>
    internal Func<string, bool> OpenBrowser { get; init; } = _ => false;

    /// <summary>Set if the command runs inside <c>cavra wrap</c>, whose rules then apply to its requests.</summary>
    internal OwnCommandGuard? Wrapper { get; init; }

    /// <summary>Waits between retries.</summary>
    internal Func<TimeSpan, CancellationToken, Task> Delay { get; init; } = Task.Delay;

    /// <summary>Canceled when the user presses Ctrl-C or the process receives a termination signal.</summary>
    internal CancellationToken CancellationToken { get; init; }

    internal static string GetCommandName(string? checkout, string currentDirectory) =>
        string.IsNullOrEmpty(checkout) ? "cavra"
        : Path.GetFullPath(checkout) == Path.GetFullPath(currentDirectory) ? "./cavra"
        : Path.Combine(checkout, "cavra");

    internal static CliContext ForCurrentProcess() => new()
    {
        Out = Console.Out,
        Error = Console.Error,
        In = Console.IsInputRedirected ? Console.In : new TerminalReader(Console.In),
        OpenOutput = Console.IsOutputRedirected ? Console.OpenStandardOutput : null,
        HasPipedInput = Runs.AdHoc.PipedInputReader.IsStdinRedirected,
        HasInputProducer = Runs.AdHoc.InputProducerFinder.HasProducer,
        IsTerminal = !Console.IsOutputRedirected && SupportsEscapeSequences(),
        IsPlainTerminal = !Console.IsOutputRedirected && !SupportsEscapeSequences(),
        IsErrorTerminal = !Console.IsErrorRedirected && SupportsEscapeSequences(),
        CanPrompt = !Console.IsInputRedirected,
        Width = TerminalSizeDetector.GetWidth(),
        Height = TerminalSizeDetector.GetHeight(),
        HasLimitedWidth = TerminalSizeDetector.HasLimitedWidth,
        GetVariable = GetProcessVariable,
        OpenBrowser = url => BrowserLauncher.TryOpen(url, GetProcessVariable),
        CurrentDirectory = Environment.CurrentDirectory,
        CancellationToken = ShutdownSignalHandler.RegisterHandlers(),
    };

    // Windows does not set TERM. Spectre.Console asks the console instead, and turns escape sequences on.
    private static bool SupportsEscapeSequences() => GetProcessVariable("TERM") is { } terminal
        ? terminal != "dumb"
        : OperatingSystem.IsWindows() && Spectre.Console.AnsiConsole.Profile.Capabilities.Ansi;

    private static string? GetProcessVariable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;
}
