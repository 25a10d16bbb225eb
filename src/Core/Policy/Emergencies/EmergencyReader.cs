using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Emergencies;

/// <summary>Reads the <c>emergencies</c> section of a policy file. Reports the location of each rule that cannot be evaluated.</summary>
internal static class EmergencyReader
{
    public static ImmutableArray<Emergency> Read(RawReader data, ProblemList problems, ProblemList impossible)
    {
        var all = ImmutableArray.CreateBuilder<Emergency>();
        foreach (var (map, i) in data.List("emergencies").OfType<RawMap>().Select((m, i) => (m, i)))
        {
            var read = new RawReader(map);
            // Shape validation has already reported the missing fields.
            if ((read.Text("id"), read.Text("on_call"), read.Text("when"), read.Int("hosts")) is not ({ } id, { } schedule, { } text, { } hosts))
                continue;
            if (all.Any(e => e.Id == id))
                problems.Add(map.Mark, $"emergencies[{i}].id", $"Duplicate emergency ID {id}.");
            if (RequirementCondition.Parse(text, out var problem, out var column) is not { } when)
            {
                problems.Add(map["when"]!.Mark, $"emergencies[{i}].when", $"{problem} (character {column})");
                continue;
            }

            if (when.FindImpossiblePart() is { } part)
                impossible.Add(map["when"]!.Mark, $"emergencies[{i}].when", part, ImpossibleConditions.ErrorCode);
            all.Add(new() { Id = id, OnCall = schedule, When = when, Hosts = hosts, Line = map.Mark.Line });
        }

        return all.ToImmutable();
    }
}
