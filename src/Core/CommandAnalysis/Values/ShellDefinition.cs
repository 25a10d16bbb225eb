namespace Cavra.Actors.CommandAnalysis.Values;

/// <summary>A point in a script.</summary>
/// <param name="Position">Orders the points as they are written.</param>
internal sealed record ShellSite(int Position, ShellFlowBlock Block);

/// <summary>A compound command, a subshell or the whole script.</summary>
internal sealed class ShellFlowBlock(ShellFlowBlock? parent, string closer, int start)
{
    public ShellFlowBlock? Parent => parent;

    public string Closer => closer;

    public int Start { get; } = start;

    public int End { get; set; } = int.MaxValue;

    public bool IsLoop => closer == "done";

    /// <summary>The innermost function that contains the block, or null.</summary>
    public string? Function { get; init; }

    /// <summary>The innermost subshell that contains the block, or null.</summary>
    public ShellFlowBlock? Subshell { get; set; }

    /// <summary>The definitions in this block that have certainly run at the point that is being read.</summary>
    public List<ShellDefinition> Certain { get; } = [];

    /// <summary>The position at which the current list of commands, joined by <c>&amp;&amp;</c>, <c>||</c> or pipes, started.</summary>
    public int ListStart { get; set; } = start;

    /// <summary>The position of the first <c>&amp;&amp;</c>, <c>||</c> or pipe in the current list, or null.</summary>
    public int? FirstOperator { get; set; }

    /// <summary>Whether the current command follows <c>||</c> or a pipe, so that the next command can run without its assignments.</summary>
    public bool IsOptional { get; set; }
}

internal enum ShellDefinitionKind
{
    /// <summary>One word of the form <c>NAME=value</c>.</summary>
    Scalar,

    /// <summary>The elements of an array, or the positional parameters. An unset variable has none.</summary>
    List,

    /// <summary>The values of a loop variable.</summary>
    Loop,

    /// <summary>The positional parameters after <c>shift</c>.</summary>
    Shift,

    /// <summary>A part of a here-string or here-document.</summary>
    Read,

    /// <summary>A value that is read at run time.</summary>
    Unknown,
}

/// <summary>A place at which a script sets a variable.</summary>
internal sealed class ShellDefinition(string name, ShellDefinitionKind kind, IReadOnlyList<ShellWord> words, ShellSite site)
{
    /// <summary>The name under which the positional parameters are tracked.</summary>
    public const string Positional = "@";

    /// <summary>After <c>declare -n ref=target</c>, the target's name is tracked under this prefix and the reference's name.</summary>
    public const string ReferencePrefix = "&";

    public string Name => name;

    public ShellDefinitionKind Kind => kind;

    public IReadOnlyList<ShellWord> Words => words;

    public ShellSite Site => site;

    /// <summary>The position before which the definition has certainly run, and therefore replaces earlier values.</summary>
    public int CertainUntil { get; set; }

    /// <summary>Whether the value is added to the previous one, as with <c>+=</c>.</summary>
    public bool Appends { get; init; }

    /// <summary>Whether the definition sets an array element by its subscript. Such arrays are tracked without their order.</summary>
    public bool HasSubscript { get; init; }

    /// <summary>The builtin that makes the definition, such as <c>local</c>, or null.</summary>
    public string? Builtin { get; init; }

    /// <summary>For an assignment before a command, the position of the only command that sees it.</summary>
    public int? OnlyFor { get; set; }

    /// <summary>For a variable that is read from known text, the part that it receives. The text is the only word.</summary>
    public ShellReadTarget? ReadTarget { get; init; }

    /// <summary>Whether the definition ends with its function.</summary>
    public bool IsLocal { get; set; }

    /// <summary>Whether the new value is computed from the variable's previous one.</summary>
    public bool IsSelfReferential => Appends || kind == ShellDefinitionKind.Shift || words.Any(ReadsVariable);

    private bool ReadsVariable(ShellWord word) => word.Source?.Expansions.Any(e => e.Name == name || ReadsVariable(e.Operand)) == true;
}
