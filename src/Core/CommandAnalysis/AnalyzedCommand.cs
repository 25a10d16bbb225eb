namespace Cavra.Actors.CommandAnalysis;

/// <summary>Where a command was found.</summary>
internal enum CommandOrigin
{
    /// <summary>The step's own argument list, or a command wrapped in it (<c>timeout 5 cmd</c>).</summary>
    Argv,

    /// <summary>The shell that runs a step with <c>shell: true</c>.</summary>
    StepShell,

    /// <summary>A command inside a script.</summary>
    Script,
}

/// <summary>A program that a step may start, as determined by static analysis.</summary>
internal sealed record AnalyzedCommand
{
    /// <summary>The program name without its directory. Rules match against this name.</summary>
    public required string Program { get; init; }

    /// <summary>The program name or path as written.</summary>
    public required string Path { get; init; }

    /// <summary>The word that computes the program's name, for one of <see cref="CommandAnalysisResult.ComputedCommands"/>.</summary>
    public ShellWord? ComputedName { get; init; }

    public required IReadOnlyList<ShellWord> Arguments { get; init; }

    public required CommandOrigin Origin { get; init; }

    /// <summary>
    /// The user that the command runs as through sudo or doas on an inventory host. Null for the login user and on the worker.
    /// </summary>
    public string? BecomeUser { get; init; }

    /// <summary>Whether the name definitely refers to a shell function at this point in the script.</summary>
    public bool IsFunction { get; init; }

    /// <summary>Whether this is another form of a command in the script, with known values in place of its variables.</summary>
    public bool IsVariant { get; init; }

    /// <summary>Whether the result also lists this command with known values in place of its variables.</summary>
    public bool HasVariants { get; init; }

    /// <summary>The directory in which the command starts, or null if that is not known.</summary>
    public string? Directory { get; init; }

    /// <summary>The types of SQL statement in the arguments. See <see cref="SqlStatementClassifier"/>.</summary>
    public IReadOnlySet<string> Sql { get; init; } = EmptySql;

    /// <summary>
    /// Whether the command appears read-only, according to <see cref="Reading.ReadOnlyCommandCatalog"/> or <see cref="Proof.ProvenReadFinder"/>.
    /// For a proof of the whole step, see <see cref="Proof.ReadOnlyCommandVerifier"/>.
    /// </summary>
    public bool AppearsReadOnly { get; init; }

    /// <summary>Whether the command runs in a pod, where the step's <c>network</c> field does not apply.</summary>
    public bool IsInPod { get; init; }

    /// <summary>
    /// Whether this is a Kubernetes client, or a shell below it, that starts only reads in a pod. It is not <see cref="AppearsReadOnly"/>,
    /// because the worker's proxy cannot enforce that and refuses <c>exec</c> in a read-only step.
    /// </summary>
    public bool StartsPodRead { get; init; }

    /// <summary>The <c>host:port</c> destinations that the arguments show the command connecting to.</summary>
    public IReadOnlyList<string> Hosts { get; init; } = [];

    /// <summary>On hosts and in pods, every host that the command may name as a destination. See <see cref="Network.DestinationFinder"/>.</summary>
    public IReadOnlyList<string> Destinations { get; init; } = [];

    /// <summary>The files that the command writes or removes, if it is known to touch no others. See <see cref="WrittenFileAnalyzer"/>.</summary>
    public IReadOnlyList<string> Writes { get; init; } = [];

    /// <summary>The subcommand and its operands.</summary>
    public required Subcommand Subcommand { get; init; }

    private static readonly HashSet<string> EmptySql = [];
}

/// <summary>The reasons why a command cannot be analyzed statically. <c>policies/data.yaml</c> refers to these names.</summary>
internal static class OpaqueCommandKinds
{
    /// <summary>The program name is computed at run time.</summary>
    public const string DynamicProgram = "dynamic-program";

    /// <summary>The command runs a script that is not available for analysis (<c>eval</c>, a shell fed by a pipe, a sourced file).</summary>
    public const string HiddenScript = "hidden-script";

    /// <summary>The script could not be parsed.</summary>
    public const string Unreadable = "unreadable-script";

    /// <summary>The command sets a variable that changes which programs run, such as <c>PATH</c> or <c>LD_PRELOAD</c>.</summary>
    public const string Environment = "environment-override";

    /// <summary>The program name contains characters outside printable ASCII.</summary>
    public const string LookAlike = "look-alike-name";

    /// <summary>SQL comes from a file or a pipe.</summary>
    public const string HiddenSql = "hidden-sql";

    /// <summary>The detail of a <see cref="HiddenScript"/> for a shell that has neither code nor a written file name.</summary>
    public const string ShellInputDetail = "a shell reads its commands from standard input";

    public static readonly IReadOnlySet<string> All = new HashSet<string>(StringComparer.Ordinal)
    {
        DynamicProgram,
        HiddenScript,
        Unreadable,
        Environment,
        LookAlike,
        HiddenSql,
    };

    public static string DescribeHiddenCode(string builtin) => $"{builtin} runs code that policy cannot inspect";
}

/// <summary>The result of analyzing a step's command.</summary>
/// <param name="Commands">Every program that may start, including wrappers, followed by their variants with known values.</param>
/// <param name="Opaque">The kind and a short description of each part that could not be analyzed.</param>
/// <param name="Functions">
/// The script functions that are defined everywhere their name is used as a command. The commands in their bodies are included in
/// <paramref name="Commands"/>.
/// </param>
internal sealed record CommandAnalysisResult(
    IReadOnlyList<AnalyzedCommand> Commands,
    IReadOnlyList<(string Kind, string Detail)> Opaque,
    IReadOnlySet<string> Functions
)
{
    private CommandAnalysisResult? _implied;

    /// <summary>A copy with other commands must not keep what the original ones imply.</summary>
    public IReadOnlyList<AnalyzedCommand> Commands
    {
        get;
        init
        {
            field = value;
            _implied = null;
        }
    } = Commands;

    /// <summary>The commands whose program is computed at run time, as in <c>$SUDO rm FILE</c>.</summary>
    public IReadOnlyList<AnalyzedCommand> ComputedCommands { get; init; } = [];

    /// <summary>What rules must match in addition. See <see cref="Spelling.ImpliedCommandFinder"/>.</summary>
    internal CommandAnalysisResult Implied { get => _implied ??= Spelling.ImpliedCommandFinder.Find(this); init => _implied = value; }
}
