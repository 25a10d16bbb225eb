using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Emergencies;

/// <summary>Reads the <c>emergencies</c> section of a policy file. Reports the location of each rule that cannot be evaluated.</summary>
internal static class EmergencyRuleReader
{
    public static ImmutableArray<EmergencyRule> Read(RawMapReader data, RunbookProblemCollector problems, RunbookProblemCollector unsatisfiable)
    {
        var rules = ImmutableArray.CreateBuilder<EmergencyRule>();
        foreach (var (map, i) in data.GetList("emergencies").OfType<RawMap>().Select((m, i) => (m, i)))
        {
            var reader = new RawMapReader(map);
            // Shape validation has already reported the missing fields.
            if ((reader.GetString("id"), reader.GetString("on_call"), reader.GetString("when"),
                reader.GetInt32("hosts")) is not ({ } id, { } schedule, { } text, { } hosts))
                continue;
            if (rules.Any(e => e.Id == id))
                problems.Add(map.Mark, $"emergencies[{i}].id", $"Duplicate emergency ID {id}.");
            if (RequirementCondition.Parse(text, out var problem, out var column) is not { } when)
            {
                problems.Add(map["when"]!.Mark, $"emergencies[{i}].when", $"{problem} (character {column})");
                continue;
            }

            if (when.FindImpossiblePart() is { } part)
                unsatisfiable.Add(map["when"]!.Mark, $"emergencies[{i}].when", part, ImpossibleConditionAnalyzer.ErrorCode);
            rules.Add(new() { Id = id, OnCallSchedule = schedule, When = when, MaxHosts = hosts, Line = map.Mark.Line });
        }

        return rules.ToImmutable();
    }
}
