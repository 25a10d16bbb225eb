using Cavra.Actors.Hosts;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing.Hosts;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Policy.Tests.Plans;

/// <summary>
/// On a host that accepts only certificates, a playbook gets a certificate that allows any command. Approvers must see this, and the
/// certificate must be short-lived.
/// </summary>
public sealed class PlaybookLoginTests
{
    [Fact]
    public void Compile_PlaybookOnCertificateHost_ShowsCertificateScope()
    {
        var plan = PlaybookPlanFixture.CompilePlaybook("timeout: 20m", CreateInventory(usesCertificate: true)).Plan!;

        PlannedStepFields.GetDisplayValues(plan.Steps[0]).Single(f => f.Name == "login").Value
            .ShouldMention("certificates ... any command as deploy ... 20m");
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
    }

    [Fact]
    public void Compile_LongPlaybookOnCertificateHost_ReturnsRefusalWithFix()
    {
        var refusal = PlaybookPlanFixture.CompilePlaybook("timeout: 2h", CreateInventory(usesCertificate: true)).Problems.Single();
        refusal.Code.ShouldBe("hosts_invalid");
        refusal.Detail.ShouldMention("timeout ... 1h ... stored key ... web-1");
        PlaybookPlanFixture.CompilePlaybook("timeout: 2h", CreateInventory(usesCertificate: false)).Problems.ShouldBeEmpty();
    }

    private static Dictionary<string, InventoryHost> CreateInventory(bool usesCertificate) =>
        SampleInventory.ForEnvironment(TargetEnvironment.Dev).Values
        .Select(h => usesCertificate ? h with { Certificate = true, KeyCredential = null } : h).ToDictionary(h => h.Name, StringComparer.Ordinal);
}
