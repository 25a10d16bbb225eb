using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Code;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Runbooks.Inputs.Secrets;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Inputs;

/// <summary>
/// Detects input values that change what a command does, compared with a plain name: an option instead of an operand, a file that is
/// written instead of read, or a path that escapes the author's directory. Options are allowed for programs that are neither read-only nor
/// known to modify the files in their operands.
/// </summary>
internal static class ArgumentInjectionValidator
{
    private const int MaxDisplayLength = 40;
    private const int SearchLimitMs = 2000;

    // Baseline values to compare against: a typical name, and `+1` for programs that do not accept a name in that position.
    private static readonly string[] BaselineValues = ["x", "+1"];

    // Programs that modify their operands, each with the option letters that take a separate value argument.
    private static readonly FrozenDictionary<string, string> MutatingPrograms = new (string Names, string Letters)[]
    {
        ("rm rmdir unlink chmod chown chgrp tee", ""),
        ("cp mv ln", "St"),
        ("shred", "ns"),
        ("mkdir", "mZ"),
        ("touch", "drt"),
        ("truncate", "sr"),
        ("install", "gmoSt"),
        ("kill", "sn"),
    }.SelectMany(row => row.Names.Split(' ').Select(name => KeyValuePair.Create(name, row.Letters))).ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Returns an error message if an input value changes the command's behavior, or null.</summary>
    public static string? ValidateValues(StepCommand command, IReadOnlyDictionary<string, string> values)
    {
        var names = InputTemplateParser.GetReferencedNames(command.Argv).Where(values.ContainsKey).ToList();
        // The value of a secret is checked apart from the others, because no message may show it.
        names.RemoveAll(name => SecretPlaceholder.IsFor(name, values[name]));
        if (names.Count > 0 && command.Shell)
            command = command with { Argv = [InlineTemplateVariables(command.Argv[0])] };
        if (names.Count == 0 || DescribeUnsafeEffect(command, values, names) is not { } combinedEffect)
            return null;
        foreach (var name in names)
        {
            if (DescribeUnsafeEffect(command, values, [name]) is { } singleEffect)
                return $"{CommandUrlValidator.DescribeValueName(name)} {singleEffect}";
        }

        return $"{CommandUrlValidator.DescribeValueName(names[0])}, combined with other values, {combinedEffect}";
    }

    /// <summary>
    /// Replaces references to a variable with its template if the variable is assigned once, to exactly that template:
    /// <c>f={{inputs.file}}; sort "$f"</c>. The result is only analyzed, never run.
    /// </summary>
    private static string InlineTemplateVariables(string script)
    {
        foreach (Match assignment in TemplateAssignmentRegex.Matches(script))
        {
            var name = assignment.Groups["name"].Value;
            if (BoundedRegex.For($@"\b{name}=", limitMs: SearchLimitMs).Count(script) == 1)
                script = BoundedRegex.For($@"\$(?:{name}\b|\{{{name}\}})", limitMs: SearchLimitMs)
                    .Replace(script, _ => assignment.Groups["value"].Value);
        }

        return script;
    }

    private static BoundedRegex TemplateAssignmentRegex => field ??= new(
        """(?:^|[\s;&|(])(?<name>[A-Za-z_][A-Za-z0-9_]*)="?(?<value>\{\{[^{}]+\}\})"?(?=[\s;&|)]|$)""",
        RegexOptions.ExplicitCapture, limitMs: 2000);

    /// <summary>
    /// Describes how the named values change the command while all other inputs have baseline values. Returns null if there is no harmful
    /// change.
    /// </summary>
    private static string? DescribeUnsafeEffect(StepCommand command, IReadOnlyDictionary<string, string> values, List<string> names)
    {
        var actualCommands = SubstituteAndAnalyze(command, CreateBaselineValues(values, names, BaselineValues[0], isOneItem: false));
        var baselineCommands = SubstituteAndAnalyze(command, CreateBaselineValues(values, [], BaselineValues[0], isOneItem: false));
        List<IReadOnlyList<AnalyzedCommand>>? baselineVariants = null;
        for (var i = 0; i < Math.Min(actualCommands.Count, baselineCommands.Count); i++)
        {
            var (actual, baseline) = (actualCommands[i], baselineCommands[i]);
            if (actual.Program != baseline.Program || actual.Arguments.SequenceEqual(baseline.Arguments))
                continue;
            if (actual.Arguments.Count == baseline.Arguments.Count && DescribeUnsafeArgument(actual, baseline) is { } argumentError)
                return argumentError;
            var fit = ReadOnlyCommandCatalog.MatchArguments(actual.Program, actual.Arguments);
            if (fit is null || actual.AppearsReadOnly || (fit == ReadOnlyMatchResult.UnsafeCode && !HasNewOption(actual, baseline)))
                continue;
            baselineVariants ??= [baselineCommands, .. from name in BaselineValues from one in (bool[])[true, false] select SubstituteAndAnalyze(
                command, CreateBaselineValues(values, [], name, one))];
            if (baselineVariants.Exists(o => i < o.Count && o[i].Program == actual.Program && o[i].AppearsReadOnly))
                return $"produces \"{FormatChangedArgument(actual, baseline)}\", which could cause {actual.Program} to make changes instead of only reading. Use a value that is not an option or subcommand. "
                    + "If a file name starts with a dash, prefix it with ./ (for example, ./-x).";
        }

        return null;
    }

    private static string? DescribeUnsafeArgument(AnalyzedCommand actual, AnalyzedCommand baseline)
    {
        var acceptsOptions = true;
        for (var i = 0; i < actual.Arguments.Count; i++)
        {
            var (text, baselineText) = (actual.Arguments[i].Text, baseline.Arguments[i].Text);
            acceptsOptions &= baselineText != "--";
            if (text == baselineText)
                continue;
            if (acceptsOptions && MutatingPrograms.TryGetValue(actual.Program, out var letters) && text is ['-', _, ..]
                && !baselineText.StartsWith('-')
                && (i == 0 || !OptionTakesValue(baseline.Arguments[i - 1].Text, letters)))
                return $"is {TruncateForDisplay(text)}, which {actual.Program} would treat as an option. Use ./{TruncateForDisplay(text)}, or add -- before this argument in the command.";
            if (actual.Program is not ("echo" or "printf") && EscapesDirectory(text, baselineText) && !IsCodeArgument(actual, text))
                return $"produces the path \"{TruncateForDisplay(text)}\", which escapes its directory. Use a name that is not empty and has no . or .. segments.";
        }

        return null;
    }

    private static bool OptionTakesValue(string option, string letters) =>
        option is ['-', not '-', ..] && letters.Contains(option[^1], StringComparison.Ordinal);

    private static bool HasNewOption(AnalyzedCommand actual, AnalyzedCommand baseline) =>
        actual.Arguments.Any(a => a.Text.StartsWith('-') && !baseline.Arguments.Any(t => t.Text == a.Text));

    /// <summary>Returns whether a path ends above, or passes outside, the directory that a plain name would resolve to.</summary>
    private static bool EscapesDirectory(string path, string baselinePath)
    {
        var commonLength = 0;
        while (commonLength < path.Length && commonLength < baselinePath.Length && path[commonLength] == baselinePath[commonLength])
            commonLength++;
        var slashIndex = path[..commonLength].LastIndexOf('/');
        if (slashIndex < 0)
            return false;
        if (path[..commonLength].Contains("://", StringComparison.Ordinal))
            return UrlDotSegmentDetector.FindDotSegment(path) is not null && UrlDotSegmentDetector.FindDotSegment(baselinePath) is null;
        var (lowest, end) = MeasurePathDepth(path[slashIndex..]);
        var (baselineLowest, baselineEnd) = MeasurePathDepth(baselinePath[slashIndex..]);
        return lowest < baselineLowest || end < baselineEnd;
    }

    private static (int Lowest, int End) MeasurePathDepth(string path)
    {
        var (lowest, depth) = (0, 0);
        foreach (var part in path.Split('/', StringSplitOptions.RemoveEmptyEntries))
        {
            depth += part == ".." ? -1 : part == "." ? 0 : 1;
            lowest = Math.Min(lowest, depth);
        }

        return (lowest, depth);
    }

    private static bool IsCodeArgument(AnalyzedCommand command, string text) =>
        InterpreterCatalog.FindByProgram(command.Program) is { } interpreter
            && interpreter.ParseArguments(command.Arguments).Code.Any(c => c.Text.Text == text);

    private static IReadOnlyList<AnalyzedCommand> SubstituteAndAnalyze(StepCommand command, IReadOnlyDictionary<string, string> values) =>
        CommandAnalyzer.Analyze(InputSubstitution.SubstituteInputs(command, values)).Commands;

    /// <summary>
    /// Returns a copy of the values in which all but the given inputs are replaced with a baseline value. Empty values stay empty,
    /// because an input can be optional. An item cannot.
    /// </summary>
    private static Dictionary<string, string> CreateBaselineValues(
        IReadOnlyDictionary<string, string> values, List<string> preservedNames, string baselineValue, bool isOneItem)
    {
        var result = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in values.Where(v => !v.Key.EndsWith(']')))
        {
            if (!ListInputExpander.IsList(key, values))
                result[key] = preservedNames.Contains(key) || (value.Length == 0 && key != StepLoop.Item) ? value : baselineValue;
            else if (preservedNames.Contains(key))
                ListInputExpander.AddListToValues(result, key, value);
            else
                ListInputExpander.AddListToValues(result, key, ListInputExpander.SerializeItems(
                    ListInputExpander.ParseItems(value)!.Take(isOneItem ? 1 : int.MaxValue).Select(_ => baselineValue)));
        }

        return result;
    }

    private static string FormatChangedArgument(AnalyzedCommand actual, AnalyzedCommand baseline) =>
        TruncateForDisplay(actual.Arguments.Select(a => a.Text).FirstOrDefault(a => !baseline.Arguments.Any(t => t.Text == a)) ?? actual.Program);

    private static string TruncateForDisplay(string text) => text.Length > MaxDisplayLength ? text[..MaxDisplayLength] + "..." : text;
}
