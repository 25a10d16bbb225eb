using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Undo;
using Cavra.Actors.Sessions;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Presets;

/// <summary>Plans lockout guards, and the warnings that replace them. None of the commands runs.</summary>
public sealed class LockoutGuardPlanTests
{
    private const string EditSettings = "echo AllowUsers robin | sudo tee -a /etc/ssh/sshd_config";
    private const string EditKeys = "echo key >>/home/deploy/.ssh/authorized_keys";

    [Theory]
    [InlineData("chmod 777 /home/deploy")]
    [InlineData("chmod -R g+w .")]
    [InlineData("chmod 777 ~/.*")]
    [InlineData("sudo chown -R app /home/d*")]
    [InlineData("sudo chmod 700 /home")]
    [InlineData("sudo chgrp app /var/lib/deploy")]
    [InlineData("sudo systemctl daemon-reload && sudo systemctl restart ssh.socket")]
    [InlineData("sudo cp /srv/port.conf /etc/systemd/system/ssh.socket.d/")]
    public void Compile_HomeOrSocket_IsGuarded(string command)
    {
        var plan = TeamPlanFixture.Compile(CreateRequest(command));

        (plan.Steps[0].Guard is not null, HasWarning(plan)).ShouldBe((true, false));
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
    }

    [Theory]
    [InlineData("sudo ufw enable", true)]
    [InlineData("sudo usermod -L deploy", true)]
    [InlineData("sudo systemctl stop ssh.socket", true)]
    [InlineData("sudo systemctl mask ssh", true)]
    [InlineData("rm -r ~/.ssh", true)]
    [InlineData("sudo setfacl -m u:app:rwx /home/deploy", true)]
    [InlineData(EditSettings + " && /opt/notify", true)]
    [InlineData("chmod -R 777 ~/* /home/robin /home/deploy/app", false)]
    [InlineData("cd /srv/app && rm -r * && /opt/build", false)]
    [InlineData("sudo usermod -L robin", false)]
    [InlineData("sudo grep Port /etc/ssh/sshd_config && /opt/notify", false)]
    [InlineData("sudo iptables -S", false)]
    public void Compile_NoGuard_WarnsOnlyAboutChangesToLogins(string command, bool hasWarning)
    {
        var plan = PlanCompiler.Compile(CreateRequest(command)).Plan!;

        (plan.Steps[0].Guard, HasWarning(plan)).ShouldBe((null, hasWarning));
    }

    [Fact]
    public void Compile_Queue_SharesOneGuardAndReloadsOnce()
    {
        var request = CreateRequest(EditSettings, "touch /srv/a", EditSettings, EditKeys);

        TeamPlanFixture.Compile(request).Steps.Select(step => step.Guard).ShouldBe(
            [new(60) { Unit = new(1, 4, 360) }, null, new(60) { Unit = new(1, 4, 60), Activation = "reload" }, new(60) { Unit = new(1, 4, 0) }]);
    }

    [Theory]
    [InlineData("web-2", 1)]
    [InlineData("web-1 web-2", null)]
    public void Compile_GuardedStepOnOtherHosts_EndsTheUnitIfTheyOverlap(string hosts, int? firstStep)
    {
        var edit = new AdHocCommand(EditSettings) { Hosts = ["web-1"] };

        var plan = TeamPlanFixture.Compile(CreateRequest(edit with { Then = [edit with { Hosts = [.. hosts.Split()] }, edit] }));

        plan.Steps.Select(step => step.Guard!.Unit?.FirstStep).ShouldBe([firstStep, null, firstStep]);
    }

    [Theory]
    [InlineData("auto", true)]
    [InlineData("/opt/revert", false)]
    public void Compile_UndoOfAGuardedStep_IsGuardedOrElseWarnedAbout(string rollback, bool isGuarded)
    {
        var request = CreateRequest(new AdHocCommand(EditSettings) { Hosts = ["web-1"], Rollback = rollback, IsGuarded = true });
        var steps = TeamPlanFixture.Compile(request).Steps;
        var part = new UndoPart(new(new(1), "1-1", [1], [1]), ["web-1"], steps) { IsWritten = rollback != "auto" };
        var undo = UndoRunbookBuilder.BuildRunbook(new("edit", [part], []), TargetEnvironment.Prod);

        var plan = TeamPlanFixture.Compile(request with { Runbook = undo });

        (plan.Steps[^1].Guard is not null, HasWarning(plan)).ShouldBe((isGuarded, !isGuarded));
    }

    private static bool HasWarning(SessionPlan plan) => PlannedStepFields.GetDisplayValues(plan.Steps[^1]) is { IsDefault: false } fields
        && fields.Any(field => field.Value == LockoutWarning.Text);

    private static CompileRequest CreateRequest(params string[] texts)
    {
        var commands = texts.Select(text => new AdHocCommand(text) { Hosts = ["web-1"] }).ToImmutableArray();
        return CreateRequest(commands[0] with { Then = commands[1..] });
    }

    private static CompileRequest CreateRequest(AdHocCommand command)
    {
        var request = TeamPlanFixture.CreateRequest(["{name: S, command: [df]}"]);
        return request with
        {
            Runbook = AdHocRunbookBuilder.BuildRunbook(command, out _)!,
            Inventory = request.Inventory.With(
                request.Inventory.Get<InventoryHost>().ToDictionary(host => host.Key, host => host.Value with { User = "deploy" })),
            ApproveOnce = true,
        };
    }
}
