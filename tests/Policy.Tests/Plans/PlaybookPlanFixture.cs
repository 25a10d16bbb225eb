using Cavra.Actors.Hosts;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Policy.Tests.Plans;

/// <summary>Compiles plans that run one playbook on web-1.</summary>
internal static class PlaybookPlanFixture
{
    internal static CompiledPlan CompilePlaybook(string extraStepField, IReadOnlyDictionary<string, InventoryHost> hosts)
    {
        var loaded = RunbookLoader.Load($$"""
            runbook_id: rb-a
            title: A
            steps:
              - {name: X, connector: ansible, folder: playbooks, hosts: web-1, command: [site.yml], {{extraStepField}}}
            """);
        loaded.Problems.ShouldBeEmpty();
        var folder = new StepFolder("playbooks", 1, new string('a', 64));
        return PlanCompiler.Compile(new CompileRequest
        {
            Inventory = TargetInventory.From(hosts),
            Runbook = StepFolder.AttachStoredFolders(loaded.Runbook!, new Dictionary<string, StepFolder> { [folder.Path] = folder }),
            Version = 1,
            RunbookDigest = "",
            Profile = EnvironmentProfile.DevFlex,
            Policy = PolicyData.Default,
        });
    }
}
