namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>A program and the invocations of it that the policy's <c>tools</c> section declares to be read-only.</summary>
/// <param name="Patterns">The arguments other than options: literal words, <c>*</c> for one operand, a final <c>...</c> for any number.</param>
/// <param name="Options">The options that may appear anywhere. A trailing <c>=</c> marks an option that takes a value.</param>
internal sealed record DeclaredTool(string Program, ImmutableArray<string[]> Patterns, ImmutableArray<string> Options)
{
    public const string AnyOperand = "*";
    public const string AnyOperands = "...";

    /// <summary>Whether the entry is limited to some profiles.</summary>
    public bool HasProfiles { get; init; }

    /// <summary>Whether a program can be declared. Shells, builtins and wrappers cannot, because they run other code.</summary>
    public static bool CanDeclare(string program) =>
        !CommandAnalyzer.IsShell(program) && !ReadOnlyBuiltinRules.CanChangeShellState(program) && !BecomeInvocation.IsSudoOrDoas(program)
        && program is not ("ssh" or "find" or "time") && WrapperCommandSyntax.FindByProgram(program) is null;

    public static bool IsDeclaredRead(ImmutableArray<DeclaredTool> tools, string program, IReadOnlyList<ShellWord> arguments) =>
        !tools.IsDefaultOrEmpty && tools.Any(tool => tool.Program == program && tool.MatchesArguments(arguments));

    public bool MatchesArguments(IReadOnlyList<ShellWord> arguments) =>
        !arguments.Any(word => word.Splits) && RemoveOptions(arguments) is { } words && Patterns.Any(pattern => MatchesPattern(pattern, words));

    /// <summary>Returns the arguments without the declared options, or null if an option's value is missing or could be another option.</summary>
    private List<ShellWord>? RemoveOptions(IReadOnlyList<ShellWord> arguments)
    {
        var words = new List<ShellWord>();
        for (var i = 0; i < arguments.Count; i++)
        {
            var word = arguments[i];
            if (word.Dynamic || word.Text is not ['-', _, ..])
            {
                words.Add(word);
            }
            else if (Options.Contains(word.Text + "="))
            {
                if (++i == arguments.Count || ReadOnlyProgramRule.MayBeOption(arguments[i]))
                    return null;
            }
            else if (!Options.Contains(word.Text) && !HasAttachedValue(word.Text))
            {
                words.Add(word);
            }
        }

        return words;
    }

    private bool HasAttachedValue(string option) =>
        option.StartsWith("--", StringComparison.Ordinal) && option.Split('=', 2) is [var name, _] && Options.Contains(name + "=");

    private static bool MatchesPattern(string[] pattern, List<ShellWord> words)
    {
        var (hasRest, fixedCount) = pattern is [.., AnyOperands] ? (true, pattern.Length - 1) : (false, pattern.Length);
        return (hasRest ? words.Count >= fixedCount : words.Count == fixedCount) && words.Index().All(word =>
            word.Index >= fixedCount || pattern[word.Index] == AnyOperand
                ? !ReadOnlyProgramRule.MayBeOption(word.Item)
                : !word.Item.Dynamic && word.Item.Text == pattern[word.Index]);
    }
}
