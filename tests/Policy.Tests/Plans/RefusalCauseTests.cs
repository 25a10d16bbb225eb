using Cavra.Actors.Hosts;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Tests.Plans;

public sealed class RefusalCauseTests
{
    [Theory]
    [InlineData("steps: [{hosts: web-1, command: uptime}]", "wrong_environment web-1 dev")]
    [InlineData("steps: [{name: Roll, hosts: web-1, steps: [{command: uptime}]}]", "wrong_environment web-1 dev")]
    [InlineData("steps: [{cluster: prod-eu, command: kubectl get pods}]", "wrong_environment prod-eu prod")]
    [InlineData("steps: [{hosts: cahce-1, command: uptime}]", "unknown_target cahce-1 cache-1")]
    [InlineData("steps: [{hosts: role=none, command: uptime}]", "unmatched_selector role=none")]
    [InlineData("steps: [{hosts: 'db-*', command: uptime}]", "unmatched_selector db-*")]
    [InlineData("environments: [dev, prod]\nsteps: [{command: uptime}]", "environment_choice dev prod")]
    [InlineData("inputs: [{name: a, required: true}, {name: b, required: true}]\nsteps: [{command: uptime}]", "missing_inputs a b")]
    [InlineData("steps: [{command: frobnicate}]", "unlisted_program staging-standard")]
    [InlineData("steps: [{command: sudo uptime}]", "sudo_on_worker staging-standard")]
    [InlineData("steps: [{command: 'curl https://a.example/'}]", "undeclared_destination staging-standard")]
    [InlineData("steps: [{command: rm -rf /}]", "deny_rule")]
    public void Plan_Refused_HasItsCauseAsFields(string runbook, string expected)
    {
        var web = FleetPlanFixture.CreateRequest("", "  - {command: uptime}").Inventory.Get<InventoryHost>()["web-1"];
        var hosts = new[] { web, web with { Name = "cache-1", Environment = TargetEnvironment.Staging } };
        var request = KubePlanFixture.CreateRequest(runbook);
        request = request with { Inventory = request.Inventory.With(hosts.ToImmutableDictionary(host => host.Name)) };

        var cause = PlanCompiler.Compile(request).Problems[0].Cause.ShouldNotBeNull();

        string?[] words = [cause.Kind, .. cause.Names, .. cause.Environments, cause.Suggestion, cause.Profile];
        string.Join(' ', words.OfType<string>()).ShouldStartWith(expected);
    }
}
