using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Policy quotes a command as it was planned. This puts in the values that earlier steps have supplied since.</summary>
internal static class RuleValueFormatter
{
    private const int MaxListedValues = 3;

    public static ImmutableArray<RuleHit> FillValues(Session session, ImmutableArray<int> steps, ImmutableArray<RuleHit> rules)
    {
        var outputs = steps.Where(number => session.Steps[number - 1].IsFilled).SelectMany(number => ListValues(session, number))
            .GroupBy(value => value.Name, value => value.Value, StringComparer.Ordinal);
        // One name can be the start of another.
        foreach (var output in outputs.OrderByDescending(values => values.Key.Length))
        {
            var text = FormatValues([.. output.Distinct(StringComparer.Ordinal)]);
            rules = [.. rules.Select(rule => rule with { Reason = rule.Reason.Replace(output.Key, text, StringComparison.Ordinal) })];
        }

        return rules;
    }

    /// <summary>Names steps as approvers see them, without quoting a command.</summary>
    public static ImmutableArray<RuleHit> NameSteps(Session session, ImmutableArray<RuleHit> rules)
    {
        var labels = session.Labels;
        if (labels.IsNumbered)
            return rules;
        return [.. rules.Select(rule => rule with { Reason = PhraseFallback.ReplaceStepSubject(rule.Reason, FormatSubject) })];

        string FormatSubject(int number)
        {
            if (number < 1 || number > session.Steps.Length)
                return $"Step {number}";
            var subject = labels.IsOnlyCommand(number) ? labels.Mention(number) : labels.MentionByPosition([number]);
            return char.ToUpperInvariant(subject[0]) + subject[1..];
        }
    }

    private static IEnumerable<NamedValue> ListValues(Session session, int number)
    {
        var hosts = session.Plan.Steps[number - 1].HostValues;
        return session.Steps[number - 1].Values.Concat(hosts.IsDefault ? [] : hosts.SelectMany(host => host.Values));
    }

    private static string FormatValues(List<string> values) => values.Count switch
    {
        1 => values[0],
        <= MaxListedValues => $"({string.Join(" or ", values)})",
        _ => $"({values[0]} or {values.Count - 1} others)",
    };
}
