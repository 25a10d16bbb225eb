using System.Text.RegularExpressions;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Finds quoted text that only bash runs as code.</summary>
internal sealed partial class CommandAnalyzer
{
    private void ReportEvaluatedText(ParsedScript parsed)
    {
        if (parsed.ExpandsPrompt)
            ReportOpaque(OpaqueCommandKinds.HiddenScript, "${name@P} runs the commands in a variable's value");
        var operands = parsed.Commands.Where(command => EvaluatesSubscripts(command.Words)).SelectMany(command => command.Words);
        if (operands.Concat(parsed.AssignedValues.Select(assigned => assigned.Value)).Any(word => SubscriptCodeRegex().IsMatch(word.Text)))
            ReportOpaque(OpaqueCommandKinds.HiddenScript, "bash may run the command in a quoted array subscript");
    }

    private static bool EvaluatesSubscripts(IReadOnlyList<ShellWord> words) => words is [{ Text: "printf" }, { Text: "-v" }, ..]
        or [{ Text: "let" or "declare" or "typeset" or "local" or "export" or "readonly" or "read" or "unset" or "set" }, ..]
        or [{ Text: "test" or "[" or ShellScriptParser.TestPseudoProgram }, ..];

    [GeneratedRegex(@"\w\[[^\]]*(\$\(|`)", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex SubscriptCodeRegex();
}
