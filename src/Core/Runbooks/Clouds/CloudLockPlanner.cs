using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Planning;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Clouds;

/// <summary>Lets unrelated runs change one cloud together, so that a backup does not block a repair.</summary>
internal sealed partial class CloudLockPlanner : ILockPlanner
{
    public IEnumerable<string> ListScopes(PlannedStep step, PlanningRequest request)
    {
        var cloud = TargetLockNames.ForTarget(step.WorkerTarget!);
        var runbook = request.Runbook.RunbookId;
        yield return TargetLockNames.ForCloudScope(cloud, runbook == AdHocCommand.RunbookId ? TargetLockNames.OwnRun : $"runbook {runbook}");

        // Only the module's backend knows which state a call uses, so all of a cloud's states share one lock.
        var scripts = request.FindFolder(step)?.Scripts.Values ?? [];
        if (step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []).Concat(scripts).Any(text => TerraformRegex().IsMatch(text)))
            yield return TargetLockNames.ForCloudScope(cloud, "terraform");
    }

    [GeneratedRegex("""(\A|[\s;&|(`"'=]|bin/|:-)(tofu|terraform|terragrunt)(\z|[\s;)`"'}])""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex TerraformRegex();
}
