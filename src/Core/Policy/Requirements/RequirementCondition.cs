using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>The condition of a requirement: the language of a step's <c>when</c>, over the facts of a change (<see cref="ChangeFacts"/>).</summary>
internal sealed partial class RequirementCondition
{
    private readonly CelExpression _expression;

    private RequirementCondition(CelExpression expression, string text)
    {
        (_expression, Text) = (expression, text);
        var names = Names(expression).ToList();
        Facts = [.. names.Select(n => (n.Name, n.Member)).Distinct()];
        ReadsSteps = names.Exists(n => n.Name is "hosts" or "step");
        ReadsChange = names.Exists(n => n.Name == "change");
        ReadsTime = names.Exists(n => n.Name == "now");
        // has(h.team) asks whether the label is there, so that none may be made up for it.
        TestsPresence = expression.Tokens.Any(t => t.Text == "has");
        Labels = TestsPresence ? [] : [.. Members(expression).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>As it stands in the file.</summary>
    public string Text { get; }

    /// <summary>The facts that it reads; without a member where it reads all of them.</summary>
    public ImmutableArray<(string Name, string? Member)> Facts { get; }

    /// <summary>Whether its answer can differ between the steps of a run.</summary>
    public bool ReadsSteps { get; }

    /// <summary>Whether it asks for the ticket's change record.</summary>
    public bool ReadsChange { get; }

    /// <summary>Whether its answer can differ from one minute to the next.</summary>
    public bool ReadsTime { get; }

    /// <summary>Whether it uses <c>has</c>, and so handles missing facts itself.</summary>
    public bool TestsPresence { get; }

    /// <summary>Labels that it may read; a host without one has an empty text there.</summary>
    public ImmutableArray<string> Labels { get; }

    /// <summary>Reads a condition; null with what is wrong and the column where.</summary>
    public static RequirementCondition? Parse(string text, out string problem, out int column)
    {
        if (CelExpression.Parse(text, out problem, out column) is not { } expression)
            return null;
        foreach (var (name, member, at) in Names(expression))
        {
            (string Word, IEnumerable<string> Known)? unknown =
                !ChangeFacts.Names.TryGetValue(name, out var members) ? (name, ChangeFacts.Names.Keys)
                : member is not null && members.Length > 0 && !members.Contains(member) ? (member, members)
                : null;
            if (unknown is not { } missing)
                continue;
            var known = missing.Known.Order(StringComparer.Ordinal).ToList();
            var near = NearMiss.Find(missing.Word, known);
            column = at + 1 + (missing.Word == member ? name.Length + 1 : 0);
            problem = $"{missing.Word} is not a known field{(missing.Word == member ? $" ({name})" : "")}. "
                + (near is null ? $"Available fields: {string.Join(", ", known)}." : $"Did you mean {near}?");
            return null;
        }

        return new RequirementCondition(expression, text);
    }

    /// <summary>Whether it holds. One that cannot be decided holds, so that a missing fact never makes a decision looser.</summary>
    public bool Holds(Dictionary<string, object?> facts, EvaluationBudget budget, out string? problem)
    {
        if (_expression.Holds(facts, budget, out problem) is not { } holds)
            return true;
        if (!ReadsChange || TestsPresence || facts["change"] is not Dictionary<string, object?> { Count: 0 })
            return holds;
        // `exists` treats some errors as false. A result without the change record counts only if no record could alter it.
        foreach (var record in ChangeFacts.PossibleRecords)
        {
            if (_expression.Holds(new(facts, StringComparer.Ordinal) { ["change"] = record }, budget, out problem) == holds)
                continue;
            problem ??= "the change record is unavailable";
            return true;
        }

        return holds;
    }

    /// <summary>Describes a part that can never be true; null when there is none.</summary>
    public string? FindImpossiblePart() => _expression.FindImpossiblePart(FactDomains.FindDomain);

    /// <summary>Names at the root of a path with the first member, less the variables of macros such as <c>h</c> in <c>exists(h, ...)</c>.</summary>
    private static IEnumerable<(string Name, string? Member, int Column)> Names(CelExpression expression)
    {
        var tokens = expression.Tokens;
        var variables = new HashSet<string>(StringComparer.Ordinal);
        for (var i = 0; i + 2 < tokens.Length; i++)
            if (CelSyntax.Macros.Contains(tokens[i].Text) && tokens[i + 1].Text == "(")
                variables.Add(tokens[i + 2].Text);
        for (var i = 0; i < tokens.Length; i++)
        {
            var word = tokens[i].Text;
            var isCall = i + 1 < tokens.Length && tokens[i + 1].Text == "(";
            if (!Word().IsMatch(word) || word is "true" or "false" or "null" or "in" || isCall || variables.Contains(word) || IsMember(i))
                continue;
            var hasMember = i + 2 < tokens.Length && tokens[i + 1].Text == "." && !(i + 3 < tokens.Length && tokens[i + 3].Text == "(");
            yield return (word, hasMember ? tokens[i + 2].Text : null, tokens[i].Column);
        }

        bool IsMember(int at) => at > 0 && tokens[at - 1].Text == ".";
    }

    private static IEnumerable<string> Members(CelExpression expression) =>
        expression.Tokens.Skip(1).Zip(expression.Tokens).Where(p => p.Second.Text == "." && Word().IsMatch(p.First.Text)).Select(p => p.First.Text);

    [GeneratedRegex("^[A-Za-z_][A-Za-z0-9_]*$", RegexOptions.None, 1000)]
    private static partial Regex Word();
}
