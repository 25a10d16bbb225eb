using Cavra.Actors.CommandAnalysis.Pipelines;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>
/// Statically parses a POSIX shell script into simple commands to find the programs that it may start. Anything that cannot be determined
/// is marked as dynamic or reported as an error, and policy fails closed in both cases.
/// </summary>
internal static class ShellScriptParser
{
    /// <summary>The prefix of the variables that Cavra reserves for inputs. Only the generated prologue may assign them.</summary>
    public const string ReservedPrefix = "cavra_input_";

    /// <summary>
    /// The pseudo program name for <c>[[ ... ]]</c>. Its operands are not commands, but bash may evaluate them as arithmetic.
    /// </summary>
    public const string TestPseudoProgram = "[[ ]]";

    /// <summary>The pseudo program name for <c>((...))</c>, whose operands bash evaluates as arithmetic.</summary>
    public const string ArithmeticPseudoProgram = "(( ))";

    private const int MaxExpandedLength = 64 * 1024;

    /// <summary>Returns whether the named shell supports <c>[[</c> and <c>((</c>.</summary>
    public static bool SupportsBashSyntax(string? program) => program is "bash" or "rbash" or "zsh" or "ksh" or "mksh";

    public static ParsedScript Parse(string script, bool isBash = false, IReadOnlyDictionary<string, string>? constants = null)
    {
        var state = new ShellScriptParseState { IsBash = isBash, Constants = constants };
        var error = ReadScriptOrGetError(script, state);
        // The reader treats a carriage return as whitespace but a shell does not, so the block structure is unreliable if the script has
        // one.
        var commands = state.Tracker.ResolveScopes(state.Commands, isParsed: error is null && !script.Contains('\r', StringComparison.Ordinal));
        return new ParsedScript(commands, state.Functions, error)
        {
            AssignedValues = state.AssignedValues,
            Substitutions = state.Substitutions,
            Flow = state.Flow,
            BashSyntax = state.BashSyntax,
            ExpandsPrompt = state.ExpandsPrompt,
        };
    }

    /// <summary>Returns an equivalent bash script with brace expansions, <c>|&amp;</c> and <c>&gt;&amp; FILE</c> written out.</summary>
    public static string ExpandBashShorthands(string script)
    {
        var state = new ShellScriptParseState { IsBash = true, LongForms = [] };
        // The reader ends a word at a carriage return, but bash does not.
        if (script.Contains('\r', StringComparison.Ordinal) || ReadScriptOrGetError(script, state) is not null)
            return script;
        var expanded = new StringBuilder();
        var copied = 0;
        foreach (var (start, end, text) in state.LongForms.OrderBy(form => form.Start))
        {
            expanded.Append(script, copied, start - copied).Append(text);
            copied = end;
        }

        return expanded.Length > MaxExpandedLength ? script : expanded + script[copied..];
    }

    /// <summary>Returns a bash script's pipelines, including those of one command, and its functions. Returns null if it cannot be read.</summary>
    public static (List<ScriptPipeline> Pipelines, IReadOnlySet<string> Functions)? ParsePipelines(string script)
    {
        var recorder = new PipelineRecorder();
        var state = new ShellScriptParseState { IsBash = true, Pipelines = recorder };
        return ReadScriptOrGetError(script, state) is null && !recorder.IsUnbalanced ? (recorder.Pipelines, state.Functions) : null;
    }

    /// <summary>
    /// Returns the quoting context at each position. Every position gets <see cref="ShellQuotingContext.Other"/> if the script cannot be parsed.
    /// </summary>
    public static IReadOnlyDictionary<int, ShellQuotingContext> GetQuotingContexts(string script, IEnumerable<int> positions, bool isBash = false)
    {
        var state = new ShellScriptParseState { IsBash = isBash };
        foreach (var position in positions)
            state.TemplateContexts[position] = ShellQuotingContext.Other;
        var keys = state.TemplateContexts.Keys.ToList();
        return ReadScriptOrGetError(script, state) is null ? state.TemplateContexts : keys.ToDictionary(k => k, _ => ShellQuotingContext.Other);
    }

    private static string? ReadScriptOrGetError(string script, ShellScriptParseState state)
    {
        try
        {
            new ShellScriptReader(script, state, isOutermost: true).ReadToEnd();
            return null;
        }
        catch (ShellScriptSyntaxException error)
        {
            return error.Message;
        }
    }
}
