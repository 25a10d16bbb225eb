using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Clouds.Terraform;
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
        if (TerraformSteps.RunsModule(step))
        {
            yield return TargetLockNames.ForCloudScope(cloud, TerraformStateLocator.FindScope(step) ?? TargetLockNames.OwnRun);
            yield break;
        }

        var runbook = request.Runbook.RunbookId;
        yield return TargetLockNames.ForCloudScope(cloud, runbook == AdHocCommand.RunbookId ? TargetLockNames.OwnRun : $"runbook {runbook}");

        // A script can use any state, so its lock covers all states of the cloud.
        var scripts = request.FindFolder(step)?.Scripts.Values ?? [];
        if (step.Command.Argv.Concat(step.Rollback?.Command.Argv ?? []).Concat(scripts).Any(text => TerraformRegex().IsMatch(text)))
            yield return TargetLockNames.ForCloudScope(cloud, TerraformStateLocator.AnyStateScope);
    }

    [GeneratedRegex("""(\A|[\s;&|(`"'=]|bin/|:-)(tofu|terraform|terragrunt)(\z|[\s;)`"'}])""", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex TerraformRegex();
}
