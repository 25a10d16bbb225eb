using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>
/// A requirement's condition. It uses the same expression language as a step's <c>when</c>, over the facts in <see cref="ChangeFactsBuilder"/>.
/// </summary>
internal sealed class RequirementCondition
{
    private readonly CelExpression _expression;

    private RequirementCondition(CelExpression expression, string text)
    {
        (_expression, Text) = (expression, text);
        var names = ListFactReferences(expression).ToList();
        Facts = [.. names.Select(n => (n.Name, n.Member)).Distinct()];
        DependsOnStep = names.Exists(n => n.Name == "step" || ChangeFactsBuilder.DescribesTargets(n.Name));
        DependsOnChangeRecord = names.Exists(n => n.Name == "change");
        DependsOnTime = names.Exists(n => n.Name == "now");
        // `has(h.team)` tests whether a label exists, so missing labels must not be filled with defaults.
        TestsPresence = expression.Tokens.Any(t => t.Text == "has");
        Labels = TestsPresence ? [] : [.. ListMemberNames(expression).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>The condition as written in the policy file.</summary>
    public string Text { get; }

    /// <summary>The facts that the condition reads. The member is null if the condition reads the whole fact.</summary>
    public ImmutableArray<(string Name, string? Member)> Facts { get; }

    /// <summary>Whether the result can differ between the steps of a run.</summary>
    public bool DependsOnStep { get; }

    /// <summary>Whether the condition reads the ticket's change record.</summary>
    public bool DependsOnChangeRecord { get; }

    /// <summary>Whether the condition reads the current time.</summary>
    public bool DependsOnTime { get; }

    /// <summary>Whether the condition uses <c>has</c> and therefore handles missing facts itself.</summary>
    public bool TestsPresence { get; }

    /// <summary>The host labels that the condition may read. A missing label evaluates to an empty string.</summary>
    public ImmutableArray<string> Labels { get; }

    /// <summary>Parses a condition. Returns null with an error message and its column if the condition is invalid.</summary>
    public static RequirementCondition? Parse(string text, out string problem, out int column)
    {
        if (CelExpression.Parse(text, out problem, out column) is not { } expression)
            return null;
        foreach (var (name, member, offset) in ListFactReferences(expression))
        {
            (string Word, IEnumerable<string> Known)? unknown =
                !ChangeFactsBuilder.MembersByFact.TryGetValue(name, out var members) ? (name, ChangeFactsBuilder.MembersByFact.Keys)
                : member is not null && members.Length > 0 && !members.Contains(member) ? (member, members)
                : null;
            if (unknown is not { } missing)
                continue;
            var knownNames = missing.Known.Order(StringComparer.Ordinal).ToList();
            var suggestion = SpellingSuggester.FindClosestMatch(missing.Word, knownNames);
            column = offset + 1 + (missing.Word == member ? name.Length + 1 : 0);
            problem = $"{missing.Word} is not a known field{(missing.Word == member ? $" ({name})" : "")}. "
                + (suggestion is null ? $"Available fields: {string.Join(", ", knownNames)}." : $"Did you mean {suggestion}?");
            return null;
        }

        return new RequirementCondition(expression, text);
    }

    /// <summary>Evaluates the condition. Returns true if it cannot be evaluated, so that a missing fact never relaxes a decision.</summary>
    public bool IsMet(Dictionary<string, object?> facts, EvaluationBudget budget, out string? problem)
    {
        if (_expression.Evaluate(facts, budget, out problem) is not { } result)
            return true;
        if (!DependsOnChangeRecord || TestsPresence || facts.GetValueOrDefault("change") is not Dictionary<string, object?> { Count: 0 })
            return result;
        // `exists` treats some errors as false. A result without the change record counts only if no record could alter it.
        foreach (var record in ChangeFactsBuilder.PossibleRecords)
        {
            if (_expression.Evaluate(new(facts, StringComparer.Ordinal) { ["change"] = record }, budget, out problem) == result)
                continue;
            problem ??= "the change record is unavailable";
            return true;
        }

        return result;
    }

    /// <summary>Describes a part of the condition that can never be true, or returns null if there is none.</summary>
    public string? FindImpossiblePart() => _expression.FindImpossiblePart(FactDomainCatalog.FindDomain);

    /// <summary>
    /// Lists the root name and first member of each path in the expression, excluding macro variables such as <c>h</c> in
    /// <c>exists(h, ...)</c>.
    /// </summary>
    private static IEnumerable<(string Name, string? Member, int Column)> ListFactReferences(CelExpression expression)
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
            if (!IdentifierRegex.IsMatch(word) || word is "true" or "false" or "null" or "in" || isCall || variables.Contains(word)
                || IsMemberAccess(i))
                continue;
            var hasMember = i + 2 < tokens.Length && tokens[i + 1].Text == "." && !(i + 3 < tokens.Length && tokens[i + 3].Text == "(");
            yield return (word, hasMember ? tokens[i + 2].Text : null, tokens[i].Column);
        }

        bool IsMemberAccess(int index) => index > 0 && tokens[index - 1].Text == ".";
    }

    private static IEnumerable<string> ListMemberNames(CelExpression expression) =>
        expression.Tokens.Skip(1).Zip(expression.Tokens).Where(p => p.Second.Text == "." && IdentifierRegex.IsMatch(p.First.Text))
            .Select(p => p.First.Text);

    private static BoundedRegex IdentifierRegex => field ??= new("^[A-Za-z_][A-Za-z0-9_]*$");
}
