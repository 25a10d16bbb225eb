namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Statically parses a POSIX shell script into simple commands to find the programs that it may start. Anything that cannot be determined
/// is marked as dynamic or reported as an error, and policy fails closed in both cases.
/// </summary>
internal static class ShellScript
{
    /// <summary>The prefix of the variables that Cavra reserves for inputs. Only the generated prologue may assign them.</summary>
    public const string ReservedPrefix = "cavra_input_";

    /// <summary>
    /// The pseudo program name for <c>[[ ... ]]</c>. Its operands are not commands, but bash may evaluate them as arithmetic.
    /// </summary>
    public const string Test = "[[ ]]";

    /// <summary>The pseudo program name for <c>((...))</c>, whose operands bash evaluates as arithmetic.</summary>
    public const string Arithmetic = "(( ))";

    /// <summary>Returns whether the named shell supports <c>[[</c> and <c>((</c>.</summary>
    public static bool IsBash(string? program) => program is "bash" or "rbash" or "zsh" or "ksh" or "mksh";

    public static ParsedScript Parse(string script, bool isBash = false)
    {
        var state = new ScriptState { IsBash = isBash };
        var error = Read(script, state);
        // The reader treats a carriage return as whitespace but a shell does not, so the block structure is unreliable if the script has
        // one.
        var commands = state.Tracker.Resolve(state.Commands, isParsed: error is null && !script.Contains('\r', StringComparison.Ordinal));
        return new ParsedScript(commands, state.Functions, error) { Assigned = state.Assigned };
    }

    /// <summary>
    /// Returns the quoting context at each position. Every position gets <see cref="ScriptContext.Other"/> if the script cannot be parsed.
    /// </summary>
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
