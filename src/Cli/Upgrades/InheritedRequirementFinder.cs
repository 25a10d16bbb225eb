using Cavra.Actors.Client;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds the requirements that a stored runbook gets from the runbooks that it uses. Earlier releases did not apply them.</summary>
internal sealed class InheritedRequirementFinder(CavraClient client, PolicyData policy)
{
    internal async Task<List<UpgradeFinding>> FindAsync(Runbook runbook, int version, CancellationToken cancellationToken)
    {
        var findings = new List<UpgradeFinding>();
        if (!policy.HasRequirements) return findings;

        var outer = new SourceRunbook(runbook.RunbookId, version, runbook.Owner ?? "");
        foreach (var use in runbook.Uses.DistinctBy(use => (use.RunbookId, use.Version)))
        {
            var source = new SourceRunbook(use.RunbookId, use.Version, await GetOwnerAsync(use, cancellationToken));
            findings.AddRange(InheritedRequirementRules.ListPossible(policy, outer, source).Select(id => new UpgradeFinding(
                "requirement_inherited", $"Requirement {id} also covers the steps included from {use.RunbookId}. {PlanComparer.Advice}")));
        }

        return findings;
    }

    private async Task<string> GetOwnerAsync(RunbookUse use, CancellationToken cancellationToken)
    {
        try
        {
            return (await client.Runbooks[use.RunbookId].GetAsync(new() { Version = use.Version }, cancellationToken)).Runbook["owner"].Text;
        }
        catch (CliFailureException error) when (error.Code == ApiError.NotFound || error.Code == ApiError.RunbookNotFound)
        {
            return "";
        }
    }
}
