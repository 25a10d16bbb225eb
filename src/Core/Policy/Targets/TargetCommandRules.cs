using Cavra.Actors.Clouds;
using Cavra.Actors.Policy.Clouds;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Targets;

/// <summary>Finds the <see cref="ITargetCommandRules"/> of a step's target.</summary>
internal static class TargetCommandRules
{
    public const string ReadRuleId = "reads.target";
    public const string ChangeRuleId = "approval.target";

    /// <summary>The rules for a step whose cloud is not known yet. Every cloud recognizes the same deletions.</summary>
    public static ITargetCommandRules ForAnyCloud { get; } = Find(new PlannedWorkerTarget
    {
        Kind = InventoryCloud.KindName,
        Name = "",
        Labels = ImmutableSortedDictionary<string, string>.Empty,
        Endpoints = [],
        Logins = [],
        Settings = ImmutableSortedDictionary<string, string>.Empty,
    })!;

    public static ITargetCommandRules? Find(IPlannedTarget? target) => PlannedCloud.From(target) is { } cloud ? new CloudCommandRules(cloud) : null;

    /// <summary>Returns whether the step looks like a read on its target, but is not proven to be one.</summary>
    public static bool IsUnprovenRead(PlannedStep step, EnvironmentProfile profile, PolicyData data)
    {
        if (step is not { IsProvenReadOnly: false, Destructive: false, Irreversible: false } || Find(step.Target) is not { } rules)
            return false;
        var question = PolicyQuestion.ForStep(step, profile);
        return rules.AppearsToRead(question, question.AnalyzeCommand(data), data);
    }
}
