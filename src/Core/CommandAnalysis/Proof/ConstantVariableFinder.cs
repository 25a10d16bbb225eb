namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>Finds the variables that hold the same constant wherever a script reads them.</summary>
internal static class ConstantVariableFinder
{
    /// <summary>Returns the constant variables by name. Returns none if the script could set a variable in a way that is not tracked.</summary>
    public static Dictionary<string, string> FindConstants(string text, bool isBash)
    {
        try
        {
            return ParseIfTracked(text, isBash) is not var (script, expander) ? [] : script.Assignments.Select(a => a.Name)
                .Distinct(StringComparer.Ordinal)
                .Where(name => !script.ReadBeforeAssignment.Contains(name) && expander.GetAssignedValues(name) is [{ Dynamic: false }])
                .ToDictionary(name => name, name => expander.GetAssignedValues(name)[0].Text, StringComparer.Ordinal);
        }
        catch (UnsupportedShellException)
        {
            return [];
        }
    }

    /// <summary>Parses a script. Returns null if it could set a variable, or change how words expand, in a way that is not tracked.</summary>
    public static (StrictShellParseResult Script, ShellWordExpander Expander)? ParseIfTracked(string text, bool isBash)
    {
        try
        {
            var script = StrictShellParser.Parse(text, isBash);
            var expander = new ShellWordExpander(script, DeclaredCredentials.None);
            var isTracked = script.Assignments.Select(a => a.Name).Distinct(StringComparer.Ordinal)
                    .All(name => ReadOnlyVariableRules.IsIgnoredByShell(name, expander.GetAssignedValues(name)))
                && script.ArithmeticOperands.TrueForAll(expander.IsNumber)
                && script.Commands.TrueForAll(command => KeepsVariables(command, expander));
            return isTracked ? (script, expander) : null;
        }
        catch (UnsupportedShellException)
        {
            return null;
        }
    }

    /// <summary>Whether a value stays exactly one unchanged word when it is expanded without quotes.</summary>
    public static bool IsSingleWord(string value) =>
        value.Length > 0 && value.All(c => char.IsAsciiLetterOrDigit(c) || "_-.,:/=@%+".Contains(c, StringComparison.Ordinal));

    private static bool KeepsVariables(UnexpandedCommand command, ShellWordExpander expander) =>
        // The parser reads bash's `name+=value` as a command.
        command.Words[0].Literal is { } name && !name.Contains('=', StringComparison.Ordinal)
        && (!(ReadOnlyBuiltinRules.CanChangeShellState(name) || name == "time")
            || expander.ExpandArguments(command.Words.Skip(1)).All(arguments => ReadOnlyBuiltinRules.IsReadOnlyCall(name, arguments) == true));
}
