using Cavra.Actors.CommandAnalysis.Pipelines;
using Cavra.Actors.CommandAnalysis.Values;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>The state shared by the readers of a script and of the scripts nested in it.</summary>
internal sealed class ShellScriptParseState
{
    /// <summary>The maximum number of simple commands in one script.</summary>
    public const int MaxCommands = 2_000;

    /// <summary>The maximum nesting depth of substitutions and subshells.</summary>
    public const int MaxDepth = 32;

    /// <summary>The maximum length of the dependency list of one word.</summary>
    public const int MaxDependenciesLength = 4_096;

    /// <summary>Whether to parse the script as bash. A POSIX shell treats <c>[[</c> as a program and <c>((</c> as two subshells.</summary>
    public bool IsBash { get; init; }

    /// <summary>The first construct that <c>sh</c> rejects or reads differently, or null.</summary>
    public string? BashSyntax { get; set; }

    /// <summary>Whether the script uses <c>${name@P}</c>.</summary>
    public bool ExpandsPrompt { get; set; }

    /// <summary>The long forms of the outermost script's shorthands. Null if they are not collected.</summary>
    public List<(int Start, int End, string Text)>? LongForms { get; init; }

    /// <summary>Null if the positions of pipelines are not collected.</summary>
    public PipelineRecorder? Pipelines { get; init; }

    public List<ScriptCommand> Commands { get; } = [];

    /// <summary>The command and process substitutions, with their delimiters.</summary>
    public List<(int Start, string Text)> Substitutions { get; } = [];

    public HashSet<string> Functions { get; } = new(StringComparer.Ordinal);

    /// <summary>Tracks where each function name is definitely defined.</summary>
    public ShellFunctionTracker Tracker => field ??= new ShellFunctionTracker(IsBash);

    /// <summary>Tracks where variables are set.</summary>
    public ShellFlowRecorder Flow => field ??= new ShellFlowRecorder(IsBash);

    /// <summary>The values of the reserved variables that the script's input prologue sets.</summary>
    public Dictionary<string, string> ReservedVariables { get; } = new(StringComparer.Ordinal);

    /// <summary>The variables whose references are replaced with a constant, or null to replace none.</summary>
    public IReadOnlyDictionary<string, string>? Constants { get; init; }

    /// <summary>The quoting context of each requested template position in the outermost script.</summary>
    public Dictionary<int, ShellQuotingContext> TemplateContexts { get; } = [];

    /// <summary>The values assigned to variables, including loop variables.</summary>
    public List<(string Name, ShellWord Value)> AssignedValues { get; } = [];

    /// <summary>The nesting depth of expansions. While it is positive, no template is in a safe context, regardless of quoting.</summary>
    public int UnsafeContextDepth { get; set; }

    public int Depth { get; set; }

    /// <summary>
    /// A space-separated log of every variable and template read so far. A substitution depends on the entries added while it was being
    /// read.
    /// </summary>
    public StringBuilder DependencyLog { get; } = new();

    /// <summary>
    /// Returns the dependencies logged since an offset. An overly long list is replaced by <see cref="ScriptCommand.AnyDependency"/> to keep the
    /// cost of nested substitutions linear.
    /// </summary>
    public string GetDependenciesSince(int start) =>
        DependencyLog.Length - start > MaxDependenciesLength
            ? ScriptCommand.AnyDependency
            : DependencyLog.ToString(start, DependencyLog.Length - start);
}

/// <summary>
/// Thrown to stop parsing a script that is malformed or uses unsupported syntax. The parser always catches it, so callers never see it.
/// </summary>
internal sealed class ShellScriptSyntaxException(string message) : Exception(message);
