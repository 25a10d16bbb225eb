using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Presets;

public sealed class PrivateOutputPlanTests
{
    [Theory]
    [InlineData("sudo cat /srv/licence")]
    [InlineData("sudo ls /root")]
    [InlineData("sudo journalctl -u app")]
    [InlineData("sudo -u app /srv/app/report")]
    [InlineData("touch /tmp/a; sudo tail /var/log/secure | grep -c ann")]
    [InlineData("echo $(sudo cat /srv/licence)")]
    [InlineData("sudo sh -c 'while read l; do echo $l; done </srv/licence'")]
    [InlineData("sudo cp /srv/licence /dev/stdout")]
    [InlineData("sudo sed s/a/b/ /srv/licence")]
    [InlineData("sudo nginx -T")]
    [InlineData("sudo \"$(cat /srv/tool)\" /srv/licence")]
    [InlineData("sudo git -C /etc show HEAD")]
    [InlineData("sudo docker logs start")]
    [InlineData("grep RELAY /srv/shop/.env")]
    [InlineData("cd /srv/shop && cat < .env")]
    [InlineData("psql -c 'select * from people'")]
    [InlineData("mysql shop -e 'update people set a = 1; select * from people'")]
    [InlineData("docker exec app cat /app/settings.py")]
    [InlineData("docker compose config")]
    [InlineData("rg -N MAIL /srv/shop")]
    [InlineData("touch /tmp/a; grep -rh MAIL /srv/shop")]
    public void Command_ThatCanPrintPrivateData_HasPrivateOutputUnderEveryPreset(string command) =>
        PlanUnderBothPresets(CreateStep(command)).ShouldAllBe(step => step.HasPrivateOutput);

    [Theory]
    [InlineData("uptime")]
    [InlineData("tail /var/log/app.log")]
    [InlineData("/srv/shop/migrate")]
    [InlineData("sudo systemctl restart app && curl -f localhost/health")]
    [InlineData("sudo sed -i s/a/b/ /etc/nginx/nginx.conf && sudo nginx -t && sudo systemctl reload nginx")]
    [InlineData("echo on | sudo tee /etc/app.conf")]
    [InlineData("sudo apt-get install -y jq")]
    [InlineData(". \"$HOME/lib.sh\"; sudo service web restart")]
    [InlineData("sudo find /var/log -name '*.gz' -delete")]
    [InlineData("cd /srv/shop && sudo git pull && sudo docker compose up -d")]
    [InlineData("chmod 600 /srv/shop/.env")]
    [InlineData("sed -i s/a/b/ /srv/shop/.env")]
    public void OrdinaryCommand_KeepsItsOutputPublic(string command) =>
        PlanUnderBothPresets(CreateStep(command)).ShouldAllBe(step => !step.HasPrivateOutput);

    [Theory]
    [InlineData("{hosts: web-1, command: [cat, /srv/licence], become: root}", true)]
    [InlineData("{hosts: web-1, command: 'read l </srv/licence; echo $l', shell: true, become: root}", true)]
    [InlineData("{hosts: web-1, command: [touch, /srv/a], rollback: {command: [cat, /srv/licence], become: root}}", true)]
    [InlineData("{hosts: web-1, command: [touch, /srv/a], irreversible: true, preview: {command: sudo cat /srv/licence}}", true)]
    [InlineData("{hosts: web-1, command: [systemctl, restart, app], become: root, irreversible: true}", false)]
    public void Step_IsJudgedWithItsUserRollbackAndPreview(string step, bool isPrivate) =>
        PlanUnderBothPresets(step).ShouldAllBe(planned => planned.HasPrivateOutput == isPrivate);

    [Theory]
    [InlineData("become: root", EnvironmentProfile.ProdStandard, true)]
    [InlineData("become: app", EnvironmentProfile.ProdCritical, true)]
    [InlineData("credentials: [{id: cred-db, env: PGPASSWORD}]", EnvironmentProfile.ProdStandard, true)]
    [InlineData("name: Report", EnvironmentProfile.ProdStandard, false)]
    [InlineData("become: root", EnvironmentProfile.StagingStandard, false)]
    public void KeptFiles_OfAPrivilegedProdStep_ArePrivate(string field, EnvironmentProfile profile, bool isPrivate) =>
        Plan([$"{{hosts: web-1, command: [cp, a, b], keep: [b], irreversible: true, {field}}}"], profile)[^1].HasPrivateFiles.ShouldBe(isPrivate);

    [Theory]
    [InlineData("", true)]
    [InlineData(", keep: [dump]", false)]
    public void KeptFiles_AfterADumpThatNoStepHasKept_ArePrivate(string keep, bool isPrivate)
    {
        var dump = $"{{hosts: web-1, command: [pg_dump, -f, dump], irreversible: true{keep}}}";

        Plan([dump, "{hosts: web-1, command: [gzip, dump], keep: [dump.gz], irreversible: true}"])[^1].HasPrivateFiles.ShouldBe(isPrivate);
    }

    [Theory]
    [InlineData("sudo cat /etc/shop-release", true)]
    [InlineData("cut -d= -f2 /srv/shop/.env", false)]
    public void SharedVariable_FromAPrivateRead_IsMaskedOrPrintedPrivately(string read, bool showsValue)
    {
        string[] commands = [$"V=$({read})", "echo $V"];

        var later = Plan([.. commands.Select(command => TeamPlanFixture.FormatScriptStep(command, "hosts: web-1, terminal: t"))])[^1];

        later.Privacy.ShouldNotBeNull().ShowsValues.ShouldBe(showsValue);
        later.HasPrivateOutput.ShouldBe(showsValue);
    }

    private static string CreateStep(string command) =>
        $"{{hosts: web-1, command: {JsonSerializer.Serialize(command)}, shell: true, irreversible: true}}";

    private static PlannedStep[] PlanUnderBothPresets(string step) => [Plan([step])[^1], Plan([step], isStrict: true)[^1]];

    private static ImmutableArray<PlannedStep> Plan(
        string[] steps, EnvironmentProfile profile = EnvironmentProfile.ProdStandard, bool isStrict = false)
    {
        var request = TeamPlanFixture.CreateRequest(steps, profile);
        return PlanCompiler.Compile(isStrict ? request with { Policy = PolicyData.Default } : request).Plan.ShouldNotBeNull().Steps;
    }
}
