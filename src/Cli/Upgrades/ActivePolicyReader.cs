using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks;
using PolicyInForce = Cavra.Actors.Client.Models.PolicyInForce;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Reads a server's policy. What its preset means depends on its age, which only its effective form shows.</summary>
internal static class ActivePolicyReader
{
    /// <summary>Returns the policy as this release applies it, or null if it is invalid.</summary>
    internal static PolicyData? Load(PolicyInForce active, out IReadOnlyList<RunbookProblem> problems)
    {
        var stored = PolicyData.LoadStored(active.Data, out problems, "the policy");
        return stored is not null && stored.WithWholePreset.Settings == LoadEffective(active)?.Settings ? stored.WithWholePreset : stored;
    }

    /// <summary>Returns the policy with the settings that the server applies, or null if it has no preset.</summary>
    internal static PolicyData? LoadEffective(PolicyInForce active) =>
        active.Effective.Length == 0 ? null : PolicyData.LoadStored(active.Effective, out _);
}
