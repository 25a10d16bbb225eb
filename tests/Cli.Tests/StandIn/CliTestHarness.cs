namespace Cavra.Actors.Cli.Tests.StandIn;

/// <summary>Runs the CLI in the test process and captures its output.</summary>
internal sealed class CliTestHarness : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-cli-").FullName;
    private readonly Dictionary<string, string> _variables = [];
    private readonly StringWriter _out = new();
    private readonly StringWriter _error = new();

    internal CliTestHarness(StandInApi? api = null)
    {
        if (api is null) return;
        _variables["CAVRA_API"] = api.Address;
        _variables["CAVRA_TOKEN"] = "token-of-the-test";
    }

    internal string Folder => _folder;

    internal string Out => _out.ToString();

    internal string Error => _error.ToString();

    internal bool IsTerminal { get; init; }

    internal bool IsPlainTerminal { get; init; }

    internal bool IsErrorTerminal { get; init; }

    internal int Height { get; init; } = 50;

    /// <summary>The terminal width, or null for output that goes to a pipe.</summary>
    internal int? Width { get; init; }

    internal Func<string, bool> OpenBrowser { get; init; } = _ => false;

    internal string Input { get; init; } = "";

    internal bool CanPrompt { get; init; }

    internal CancellationToken StopToken { get; init; }

    internal TimeProvider Time { get; init; } = TimeProvider.System;

    internal List<TimeSpan> Delays { get; } = [];

    internal CliTestHarness WithVariable(string name, string? value)
    {
        if (value is null) _variables.Remove(name);
        else _variables[name] = value;
        return this;
    }

    internal string WriteFile(string name, string content)
    {
        var path = Path.Combine(_folder, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        System.IO.File.WriteAllText(path, content);
        return path;
    }

    /// <summary>The stream piped to standard input, or null if nothing is piped.</summary>
    internal Stream? PipedInput { get; init; }

    internal Func<bool?> HasInputProducer { get; init; } = () => false;

    internal CliContext CreateContext() => new()
    {
        Out = TextWriter.Synchronized(_out),
        Error = TextWriter.Synchronized(_error),
        In = new StringReader(Input),
        OpenInput = () => PipedInput ?? new MemoryStream(System.Text.Encoding.UTF8.GetBytes(Input)),
        HasPipedInput = () => PipedInput is not null,
        HasInputProducer = HasInputProducer,
        IsTerminal = IsTerminal,
        IsPlainTerminal = IsPlainTerminal,
        IsErrorTerminal = IsErrorTerminal,
        Height = Height,
        CanPrompt = CanPrompt,
        Width = Width ?? 250,
        HasLimitedWidth = Width is not null,
        OpenBrowser = OpenBrowser,
        GetVariable = name => _variables.GetValueOrDefault(name),
        CurrentDirectory = _folder,
        CancellationToken = StopToken,
        Time = Time,
        // Record the requested delay instead of waiting.
        Delay = async (delay, ct) =>
        {
            Delays.Add(delay);
            await Task.Yield();
            ct.ThrowIfCancellationRequested();
        },
    };

    internal Task<int> RunAsync(params string[] args) => CliApplication.RunAsync(args, CreateContext()).WaitAsync(TimeSpan.FromSeconds(60));

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
