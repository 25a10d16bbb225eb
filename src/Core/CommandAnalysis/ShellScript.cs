namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Takes a POSIX shell script apart into simple commands without running anything. It need not know what a script computes, only which programs
/// it may start; what it cannot tell is marked dynamic or reported, and policy fails closed on both.
/// </summary>
internal static class ShellScript
{
    /// <summary>Variables of this prefix are ours: a prologue gives them their value and nothing else may.</summary>
    public const string ReservedPrefix = "cavra_input_";

    /// <summary>Stands for <c>[[ ... ]]</c> as a program: what is compared is no command, but bash may compute with it.</summary>
    public const string Test = "[[ ]]";

    /// <summary>Stands for <c>((...))</c> as a program, likewise.</summary>
    public const string Arithmetic = "(( ))";

    /// <summary>Whether a shell of that name reads <c>[[</c> and <c>((</c>.</summary>
    public static bool IsBash(string? program) => program is "bash" or "rbash" or "zsh" or "ksh" or "mksh";

    public static ParsedScript Parse(string script, bool isBash = false)
    {
        var state = new ScriptState { IsBash = isBash };
        var error = Read(script, state);
        // The reader takes a carriage return for a blank, but a shell does not, so the block structure would be a guess.
        var commands = state.Tracker.Resolve(state.Commands, isParsed: error is null && !script.Contains('\r', StringComparison.Ordinal));
        return new ParsedScript(commands, state.Functions, error) { Assigned = state.Assigned };
    }

    /// <summary>The contexts of the given positions; <see cref="ScriptContext.Other"/> for all when the script cannot be read.</summary>
    public static IReadOnlyDictionary<int, ScriptContext> Contexts(string script, IEnumerable<int> positions, bool isBash = false)
    {
        var state = new ScriptState { IsBash = isBash };
        foreach (var position in positions)
            state.Contexts[position] = ScriptContext.Other;
        var keys = state.Contexts.Keys.ToList();
        return Read(script, state) is null ? state.Contexts : keys.ToDictionary(k => k, _ => ScriptContext.Other);
    }

    private static string? Read(string script, ScriptState state)
    {
        try
        {
            new ScriptReader(script, state, outermost: true).ReadAll();
            return null;
        }
        catch (ScriptException error)
        {
            return error.Message;
        }
    }
}
