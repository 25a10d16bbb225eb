using Cavra.Actors.Runbooks.Approvals;
using Cavra.Actors.Runbooks.Expressions;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Policy.Requirements;

/// <summary>
/// Reads the <c>requirements</c> section of a policy file. An invalid requirement is reported with its location, and the previous policy
/// stays active.
/// </summary>
internal static class RequirementReader
{
    public static ImmutableArray<Requirement> Read(RawReader data, ProblemList problems, ProblemList impossible)
    {
        var requirements = ImmutableArray.CreateBuilder<Requirement>();
        foreach (var (map, i) in data.List("requirements").OfType<RawMap>().Select((m, i) => (m, i)))
        {
            var path = $"requirements[{i}]";
            if (One(map, path, problems) is not { } requirement)
                continue;
            if (requirements.Any(r => r.Id == requirement.Id))
                problems.Add(map.Mark, path + ".id", $"Duplicate requirement ID {requirement.Id}.");
            if (requirement.When.FindImpossiblePart() is { } problem)
                impossible.Add(map["when"]!.Mark, path + ".when", problem, ImpossibleConditions.ErrorCode);
            requirements.Add(requirement);
        }

        return requirements.ToImmutable();
    }

    private static Requirement? One(RawMap map, string path, ProblemList problems)
    {
        var read = new RawReader(map);
        var (deny, approval) = (read.Text("deny"), read.Text("approval"));
        // Shape validation has already reported the missing fields.
        if (read.Text("id") is not { } id || read.Text("when") is not { } text)
            return null;
        if (deny is null == approval is null)
        {
            problems.Add(map.Mark, path, "A requirement must set either 'approval' (the required approvers) or 'deny' (the reason for "
                + "denial), but not both.");
            return null;
        }

        if (RequirementCondition.Parse(text, out var problem, out var column) is not { } when)
        {
            problems.Add(map["when"]!.Mark, path + ".when", $"{problem} (character {column})");
            return null;
        }

        QuorumExpression? quorum = null;
        if (approval is not null && !QuorumExpression.TryParse(approval, out quorum, out var malformed))
            problems.Add(map["approval"]!.Mark, path + ".approval", malformed);
        if (approval is not null && read.Has("except"))
            problems.Add(map["except"]!.Mark, path + ".except", "The 'except' field can only be used together with 'deny'.");
        var zone = TimeZoneInfo.Utc;
        if (read.Text("zone") is { } name && ZoneTime.Find(name, out var unknown) is var found)
        {
            if (found is null)
                problems.Add(map["zone"]!.Mark, path + ".zone", $"{name} {unknown}.");
            zone = found ?? zone;
        }

        return new Requirement
        {
            Id = id,
            When = when,
            Zone = zone,
            Approval = quorum,
            Reason = deny ?? read.Text("reason"),
            Reads = read.Bool("reads"),
            ExceptBreakGlass = read.Has("except"),
            Line = map.Mark.Line,
        };
    }
}
