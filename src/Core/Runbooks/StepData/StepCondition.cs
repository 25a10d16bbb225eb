using System.Text.RegularExpressions;
using Antlr4.Runtime;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Runbooks.StepData;

/// <summary>
/// The condition of a step's <c>when</c>, in the Common Expression Language: total, without side effects, and without a clock. It reads
/// <c>inputs.NAME</c> and of earlier steps <c>steps.ID.NAME</c>, <c>steps.ID.state</c> and <c>steps.ID.exit_code</c>.
/// </summary>
public sealed partial class StepCondition
{
    /// <summary>Longest text.</summary>
    public const int MaxLength = CelExpression.MaxLength;

    /// <summary>How a step stands, beside what it found: names that no output may have.</summary>
    public static readonly ImmutableArray<string> Facts = ["state", "exit_code"];

    private readonly CelExpression _expression;

    private StepCondition(CelExpression expression) => (_expression, Needs) = (expression, Names(expression.Tokens));

    /// <summary>The names that it reads: <c>inputs.NAME</c>, <c>steps.ID.NAME</c>.</summary>
    public ImmutableArray<string> Needs { get; }

    /// <summary>Whether it can only be decided when earlier steps have run.</summary>
    public bool NeedsSteps => Needs.Any(n => n.StartsWith("steps.", StringComparison.Ordinal));

    /// <summary>Reads an expression; null with what is wrong and the column where.</summary>
    public static StepCondition? Parse(string text, out string problem, out int column) =>
        CelExpression.Parse(text, out problem, out column) is { } expression ? new StepCondition(expression) : null;

    /// <summary>A condition that can be read, over other names.</summary>
    /// <param name="text">The condition.</param>
    /// <param name="input">The new name of an input.</param>
    /// <param name="step">The new id of a step and name of its output, which is empty when none is named.</param>
    public static string Rename(string text, Func<string, string> input, Func<string, string, (string Id, string Output)> step)
    {
        var renamed = new StringBuilder();
        var end = 0;
        var tokens = CelExpression.Read(text);
        for (var i = 2; i < tokens.Length; i++)
        {
            if (tokens[i - 2].Text is not ("inputs" or "steps") || tokens[i - 1].Text != "." || IsMember(tokens, i - 2))
                continue;
            if (tokens[i - 2].Text == "inputs")
            {
                Put(tokens[i], input(tokens[i].Text));
                continue;
            }

            var output = i + 2 < tokens.Length && tokens[i + 1].Text == "." ? tokens[i + 2] : null;
            var (id, name) = step(tokens[i].Text, output?.Text ?? "");
            Put(tokens[i], id);
            if (output is not null)
                Put(output, name);
        }

        return renamed.Append(text, end, text.Length - end).ToString();

        void Put(IToken token, string name)
        {
            renamed.Append(text, end, token.StartIndex - end).Append(name);
            end = token.StopIndex + 1;
        }
    }

    /// <summary>A condition in which <c>values.api</c> is the input that it is.</summary>
    internal static string ValuesAsInputs(string text) => OfValue().Replace(text, match =>
        match.Groups["name"].Success ? $"inputs.{EnvironmentValue.Prefix}{match.Groups["name"].Value}" : match.Value);

    /// <summary>Values of the step's host that a condition reads, such as <c>host.role</c>.</summary>
    internal static IEnumerable<string> HostNames(string text) =>
        OfHost().Matches(text).Where(m => m.Groups["name"].Success).Select(m => m.Value);

    /// <summary>A condition with the values of one host in their places, as texts.</summary>
    internal static string HostAsText(string text, Func<string, string> value) =>
        OfHost().Replace(text, match => match.Groups["name"].Success ? $"'{value(match.Value)}'" : match.Value);

    /// <summary>Whether it holds; null with the reason when that cannot be said.</summary>
    /// <param name="inputs">Numbers as <c>long</c> or <c>double</c>, the rest as text and <c>bool</c>.</param>
    /// <param name="steps">By step, what is known of it.</param>
    /// <param name="budget">The cost that is left for the request; a full budget when null.</param>
    public bool? Holds(
        IReadOnlyDictionary<string, object> inputs,
        IReadOnlyDictionary<string, IReadOnlyDictionary<string, object>> steps,
        out string? problem,
        EvaluationBudget? budget = null
    )
    {
        var known = new Dictionary<string, object?>(StringComparer.Ordinal)
        {
            ["inputs"] = inputs.ToDictionary(i => i.Key, i => (object?)i.Value, StringComparer.Ordinal),
            ["steps"] = steps.ToDictionary(
                s => s.Key,
                s => (object?)s.Value.ToDictionary(v => v.Key, v => (object?)v.Value, StringComparer.Ordinal),
                StringComparer.Ordinal
            ),
        };
        return _expression.Holds(known, budget ?? new(), out problem);
    }

    /// <inheritdoc cref="CelExpression.FindImpossiblePart"/>
    internal string? FindImpossiblePart(Func<string, ValueDomain?> findDomain) => _expression.FindImpossiblePart(findDomain);

    /// <summary>Paths that begin with <c>inputs</c> or <c>steps</c>; of the latter at most three words.</summary>
    private static ImmutableArray<string> Names(ImmutableArray<IToken> tokens)
    {
        var names = new SortedSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < tokens.Length; i++)
        {
            if (tokens[i].Text is not ("inputs" or "steps") || IsMember(tokens, i))
                continue;
            var path = tokens[i].Text;
            var longest = path == "steps" ? 3 : 2;
            for (
                var words = 1;
                words < longest && i + 2 < tokens.Length && tokens[i + 1].Text == "." && Word().IsMatch(tokens[i + 2].Text);
                words++, i += 2
            )
                path += "." + tokens[i + 2].Text;
            names.Add(path);
        }

        return [.. names];
    }

    /// <summary>Whether a word is a member of the value in front of it. In <c>.inputs.mode</c> there is none, and <c>inputs</c> is a name.</summary>
    private static bool IsMember(ImmutableArray<IToken> tokens, int word) =>
        word > 1 && tokens[word - 1].Text == "." && tokens[word - 2].Text is var before && before != "in"
        && (char.IsLetterOrDigit(before[^1]) || "_)]}'\"".Contains(before[^1], StringComparison.Ordinal));

    // Texts in quotes are passed over, and members that are called values.
    [GeneratedRegex("""'(\\.|[^'\\])*'|"(\\.|[^"\\])*"|(?<![A-Za-z0-9_.])values\.(?<name>[A-Za-z_][A-Za-z0-9_]*)""", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex OfValue();

    [GeneratedRegex("""'(\\.|[^'\\])*'|"(\\.|[^"\\])*"|(?<![A-Za-z0-9_.])host\.(?<name>[A-Za-z_][A-Za-z0-9_]*)""", RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex OfHost();

    [GeneratedRegex("^[A-Za-z_][A-Za-z0-9_]*$", RegexOptions.None, 1000)]
    private static partial Regex Word();
}
