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
    public static ImmutableArray<PolicyRequirement> Read(RawMapReader data, RunbookProblemCollector problems, RunbookProblemCollector unsatisfiable)
    {
        var requirements = ImmutableArray.CreateBuilder<PolicyRequirement>();
        foreach (var (map, i) in data.GetList("requirements").OfType<RawMap>().Select((m, i) => (m, i)))
        {
            var path = $"requirements[{i}]";
            if (ReadRequirement(map, path, problems) is not { } requirement)
                continue;
            if (requirements.Any(r => r.Id == requirement.Id))
                problems.Add(map.Mark, path + ".id", $"Duplicate requirement ID {requirement.Id}.");
            if (requirement.When.FindImpossiblePart() is { } problem)
                unsatisfiable.Add(map["when"]!.Mark, path + ".when", problem, ImpossibleConditionAnalyzer.ErrorCode);
            requirements.Add(requirement);
        }

        return requirements.ToImmutable();
    }

    private static PolicyRequirement? ReadRequirement(RawMap map, string path, RunbookProblemCollector problems)
    {
        var reader = new RawMapReader(map);
        var (deny, approval) = (reader.GetString("deny"), reader.GetString("approval"));
        // Shape validation has already reported the missing fields.
        if (reader.GetString("id") is not { } id || reader.GetString("when") is not { } text)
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
        if (approval is not null && !QuorumExpression.TryParse(approval, out quorum, out var quorumProblem))
            problems.Add(map["approval"]!.Mark, path + ".approval", quorumProblem);
        if (approval is not null && reader.HasField("except"))
            problems.Add(map["except"]!.Mark, path + ".except", "The 'except' field can only be used together with 'deny'.");
        var zone = TimeZoneInfo.Utc;
        if (reader.GetString("zone") is { } name && IanaTimeZoneResolver.FindTimeZone(name, out var zoneProblem) is var found)
        {
            if (found is null)
                problems.Add(map["zone"]!.Mark, path + ".zone", $"{name} {zoneProblem}.");
            zone = found ?? zone;
        }

        return new PolicyRequirement
        {
            Id = id,
            When = when,
            Zone = zone,
            Approval = quorum,
            Reason = deny ?? reader.GetString("reason"),
            AppliesToReadOnlySteps = reader.GetBoolean("reads"),
            AllowsBreakGlass = reader.HasField("except"),
            Line = map.Mark.Line,
        };
    }
}
