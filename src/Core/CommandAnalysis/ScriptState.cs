namespace Cavra.Actors.CommandAnalysis;

/// <summary>What the readers of one script and of the scripts nested in it collect together.</summary>
internal sealed class ScriptState
{
    /// <summary>Most simple commands in one script.</summary>
    public const int MaxCommands = 2_000;

    /// <summary>Deepest nesting of substitutions and subshells.</summary>
    public const int MaxDepth = 32;

    /// <summary>Longest list of what one word is computed from.</summary>
    public const int MaxUses = 4_096;

    /// <summary>The script is read as bash reads it; a plain shell takes [[ and (( for programs and subshells.</summary>
    public bool IsBash { get; init; }

    public List<ScriptCommand> Commands { get; } = [];

    public HashSet<string> Functions { get; } = new(StringComparer.Ordinal);

    /// <summary>Decides where those names are certain to be functions.</summary>
    public FunctionTracker Tracker => field ??= new FunctionTracker(IsBash);

    /// <summary>Values of reserved variables that the script's prologue sets (see <c>ShellInputs</c>).</summary>
    public Dictionary<string, string> Known { get; } = new(StringComparer.Ordinal);

    /// <summary>Contexts asked for, by position in the outermost text.</summary>
    public Dictionary<int, ScriptContext> Contexts { get; } = [];

    /// <summary>What variables are set to, loops included.</summary>
    public List<(string Name, ShellWord Value)> Assigned { get; } = [];

    /// <summary>Inside expansions no template is in a safe context, whatever quotes stand around it there.</summary>
    public int Muted { get; set; }

    public int Depth { get; set; }

    /// <summary>Every variable and template read so far, by blanks: what a substitution is made of is the part written while it was read.</summary>
    public StringBuilder Trail { get; } = new();

    /// <summary>The trail from a place on; a long one counts as anything, so that nested substitutions cost no more than they are long.</summary>
    public string TrailSince(int start) => Trail.Length - start > MaxUses ? ScriptCommand.Anything : Trail.ToString(start, Trail.Length - start);
}

/// <summary>Ends the reading of a script that is malformed or uses what we do not read; never leaves this folder.</summary>
internal sealed class ScriptException(string message) : Exception(message);
