using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Changes;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Plans;

/// <summary>Tests what <c>preview: auto</c> and <c>rollback: auto</c> cover on hosts.</summary>
public sealed partial class HostChangePlanTests
{
    private static readonly PolicyData Team = PolicyData.Load("preset: team", out _)!;

    [Theory]
    [InlineData("sed -i.bak s/a/b/ /etc/a /etc/b", "/etc/a /etc/a.bak /etc/b /etc/b.bak")]
    [InlineData("echo x | sudo tee -a /etc/a >/dev/null", "/etc/a")]
    [InlineData("sudo sh -c 'echo x > /etc/a'", "/etc/a")]
    [InlineData("cd /srv && cp a b backup/", "/srv/backup/a /srv/backup/b")]
    [InlineData("f=/etc/a; grep -q x $f || echo x >> $f", "/etc/a")]
    [InlineData("cat > /etc/{{inputs.name}} <<EOF\nname={{inputs.name}}\nEOF", "/etc/shop")]
    [InlineData("{ date; uptime; } > /srv/a 2> /srv/b", "/srv/a /srv/b")]
    [InlineData("d=/srv; rm $d/*.log.[0-9] a '~/b' ~/c", "/srv/*.log.[0-9] ./a ./~/b ~/c")]
    [InlineData("sudo sh -c 'cd ~/app; chmod -R o= .'", "~root/app")]
    [InlineData("tar xzfC /srv/a-*.tgz /srv/a; unzip -q /srv/b.zip -d /srv/b", "/srv/a /srv/b")]
    [InlineData("echo $(rm /srv/a)", "/srv/a")]
    [InlineData("set -e; mv /etc/a /etc/b; nginx -t; systemctl reload nginx", "/etc/a /etc/b")]
    [InlineData("systemctl stop db || true; rm /srv/a", "/srv/a")]
    [InlineData("test -e /srv/a && systemctl stop db && mv /srv/a /srv/a.bak && rm /etc/b", "/srv/a /srv/a.bak /etc/b")]
    public void Compile_EveryEffectIsKnown_InfersRollbackForExactlyThosePaths(string command, string paths)
    {
        var compiled = Compile(FormatStep(command), infers: true);

        compiled.Problems.ShouldBeEmpty();
        compiled.Plan!.Steps[0].HostChange!.Items.Where(item => item.IsChangedPath).Select(item => item.Target).ShouldBe(paths.Split());
        compiled.Plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
    }

    [Theory]
    [InlineData("rm /srv/[a-z]*")]
    [InlineData("rm /srv/'*'/*.log")]
    [InlineData("cp /srv/a /srv/b*")]
    [InlineData("echo x > /srv/*.log")]
    [InlineData("sed -i s/a*/b/ /srv/a")]
    [InlineData("chown -RL app /srv/a")]
    [InlineData("tar xPf /srv/a.tar -C /srv/a")]
    [InlineData("tar xf /srv/a.tar member -C /srv/a")]
    [InlineData("find /srv -exec chmod 600 {} +")]
    [InlineData("chmod -R g+w /etc/netplan")]
    [InlineData("rm -r /srv/a")]
    [InlineData("cp -b /srv/a /srv/b")]
    [InlineData("cp /srv/a /srv/a.$(date +%s)")]
    [InlineData("sed -i s/yes/no/ /etc/app/../ssh/sshd_config")]
    [InlineData("rm /srv/*/../a")]
    [InlineData("cd /srv/a; mv /srv/a /opt/a; rm ../b")]
    [InlineData("cd ../a; touch b")]
    [InlineData("test -d /srv && cd /srv; touch a")]
    [InlineData("cd /srv | cat; touch a")]
    [InlineData("f=/srv/a; test -e $f && f=/srv/b; rm $f")]
    [InlineData("sed -i 'w /srv/b' /srv/a")]
    [InlineData("touch /srv/a; apt-get install -y jq")]
    [InlineData("touch /srv/a; /opt/cat /srv/a")]
    [InlineData("echo /srv/a | xargs rm")]
    [InlineData("touch /srv/a &")]
    [InlineData("sed -i s/yes/no/ /etc/ssh/sshd_config /etc/ufw/ufw.conf")]
    [InlineData("echo key >> /root/.ssh/known_hosts")]
    [InlineData("sudo mkdir /home/app/.ssh")]
    [InlineData("echo 1 > /proc/sys/vm/drop_caches")]
    [InlineData("systemctl stop sshd.service")]
    [InlineData("systemctl start reboot.target")]
    [InlineData("systemctl restart 'app*'")]
    [InlineData("sudo touch /srv/d/a; sudo chown app /srv/d")]
    [InlineData("test -e /srv/b && systemctl stop db && cp /srv/b /srv/a")]
    public void Compile_AnEffectIsNotCovered_NeitherInfersNorAcceptsAuto(string command)
    {
        Compile(FormatStep(command), infers: true).Plan!.Steps[0].Rollback.ShouldBeNull();
        Compile(FormatStep(command, "rollback: auto")).Plan!.Steps[0].Decision.Rules[0].Id.ShouldBe("rollback.auto-irreversible");
    }

    [Theory]
    [InlineData("sudo sed -i s/yes/no/ /etc/ssh/sshd_config", "root", "reload")]
    [InlineData("sudo cp /srv/a.conf /etc/ssh/sshd_config.d", "root", "reload")]
    [InlineData("sudo sed -i s/yes/no/ /etc/ssh/sshd_config && sudo systemctl reload ssh", "root", null)]
    [InlineData("sudo cp /etc/ssh/sshd_config /etc/ssh/sshd_config.bak", "root", null)]
    [InlineData("sudo sed -i s/a/b/ /etc/default/ssh", "root", "restart")]
    [InlineData("sudo rm /etc/ssh/sshd_config.d/*", "root", "reload")]
    [InlineData("sudo chown -R app /home/app/.ssh", "root", null)]
    [InlineData("sed -i /robin/d ~/.ssh/authorized_keys", null, null)]
    [InlineData("sudo rm /etc/sudoers.d/robin", "root", null)]
    [InlineData("sudo sed -i /robin/d /home/app/.ssh/authorized_keys", "app", null)]
    [InlineData("echo key >> /home/deploy/.ssh/authorized_keys", null, null)]
    public void Compile_ChangeToAccess_InfersAGuardedRollback(string command, string? account, string? activation)
    {
        var compiled = Compile(FormatStep(command), infers: true);

        compiled.Problems.ShouldBeEmpty();
        var step = compiled.Plan!.Steps[0];
        (step.Rollback!.Become, step.Guard).ShouldBe((account, new PlannedGuard(60) { Activation = activation }));
        compiled.Plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        StepDigest.ComputeForStep(step with { Guard = null }, StepOrigin.FromPlan(compiled.Plan)).ShouldNotBe(step.Digest);
    }

    [Fact]
    public void Compile_PreviewedChangeToAccess_KeepsItsPreviewAndGetsAGuard()
    {
        var compiled = Compile(FormatStep("sudo sed -i s/yes/no/ /etc/ssh/sshd_config", "preview: auto"), infers: true);

        compiled.Problems.ShouldBeEmpty();
        compiled.Plan!.Steps.Select(step => step.Guard is not null).ShouldBe([false, true]);
    }

    [Fact]
    public void Compile_GuardedRollbackWithASecret_IsDenied() =>
        Compile(FormatStep("ufw enable", "rollback: {command: ufw disable}, guard: true, credentials: [{id: cred-a, env: TOKEN}]"))
            .Plan!.Steps[0].Decision.Rules[0].Id.ShouldBe("guard.unsupported");

    [Theory]
    [InlineData("hosts: web, guard: true")]
    [InlineData("rollback: {command: ufw disable}, guard: true")]
    [InlineData("hosts: web, rollback: {command: ufw disable, conditions: [manual]}, guard: true")]
    [InlineData("hosts: web, rollback: auto, guard: {timeout: 1h}")]
    public void Load_GuardThatCannotWork_IsRefused(string fields) =>
        RunbookLoader.Load($"runbook_id: rb-t\nsteps: [{FormatStep("ufw enable", fields)}]", RunbookFormat.Yaml)
            .Problems.ShouldHaveSingleItem().Path.ShouldStartWith("steps[0].guard");

    [Theory]
    [InlineData("irreversible: true")]
    [InlineData("rollback: {command: [rm, /srv/a]}")]
    public void Compile_AuthorDecided_KeepsThePlan(string fields) =>
        Compile(FormatStep("touch /srv/a", fields), infers: true).Plan!.Digest.ShouldBe(Compile(FormatStep("touch /srv/a", fields)).Plan!.Digest);

    [Fact]
    public void Compile_YamlStepWithoutRealRollback_GetsAutoOrASuggestion()
    {
        Compile(FormatStep("touch /srv/a")).Plan!.Steps[0].Rollback.ShouldNotBeNull().Automatic.ShouldBeTrue();
        Compile(FormatStep("touch /srv/a", "rollback: {command: ['true']}")).Warnings.Single().ShouldContain("rollback: auto");
    }

    [Fact]
    public void Compile_ListedFiles_TellsApproversThatOnlyThoseAreCovered()
    {
        var step = Compile(FormatStep("make install", "rollback: auto, files: ['/srv/{{inputs.name}}']")).Plan!.Steps[0];

        PlannedStepFields.GetDisplayValues(step).Single(field => field.Name == "restores").Value.ShouldStartWith("/srv/shop\nOnly these");
        step.Digest.ShouldNotBe(Compile(FormatStep("make install", "rollback: auto, files: [/srv/other]")).Plan!.Steps[0].Digest);
    }

    [Theory]
    [InlineData("/etc/a", 1)]
    [InlineData("/home/deploy/.aws/credentials", 2)]
    public void Compile_PreviewsOfRootSteps_AreReadsByTheLoginUser(string path, int approvals)
    {
        var step = FormatStep($"sed -i s/a/b/ {path}", "become: root, preview: auto, rollback: auto");

        var plan = Compile($"{step}, {step}").Plan!;

        plan.Steps.Take(2).ShouldAllBe(preview => preview.IsDryRun && preview.Become == null && preview.Command.Argv[0] == "cat");
        plan.Gates.Count(gate => !gate.Automatic).ShouldBe(approvals);
    }

    [Theory]
    [InlineData("date > /srv/a")]
    [InlineData("grep -q x /srv/a || echo x >> /srv/a")]
    [InlineData("#!/bin/bash\n[[ -e /srv/a ]] && echo x >> /srv/a")]
    public void Compile_ResultDependsOnTheHost_CalculatesNoDiff(string command) =>
        Compile(FormatStep(command, "preview: auto, rollback: auto")).Plan!.Steps[1].HostChange!.Probe.ShouldNotBeNull();

    [Theory]
    [InlineData(200, true)]
    [InlineData(201, false)]
    public void Compile_ManyFiles_CountsEachOnce(int count, bool isCovered)
    {
        var paths = string.Join(' ', Enumerable.Range(0, count).Select(number => $"/etc/f{number}"));

        (Compile(FormatStep($"sed -i s/a/b/ {paths}"), infers: true).Plan!.Steps[0].Rollback is not null).ShouldBe(isCovered);
    }

    [Theory]
    [InlineData("sudo sh -c 'du -sh /var/log/* | sort -h'", true)]
    [InlineData("sudo bash -c 'cd /root; ls'", true)]
    [InlineData("sudo sh -c 'gzip /var/log/*.1'", false)]
    public void Compile_ShellStartedBySudo_SuggestsBecomeForReads(string command, bool isSuggested) =>
        Compile(FormatStep(command)).Problems[0].Detail.Contains("become: USER", StringComparison.Ordinal).ShouldBe(isSuggested);

    [Theory]
    [InlineData("uptime", "cp new.conf app.conf", "new.conf")]
    [InlineData("uptime", "sudo cp /tmp/a /etc/conf.d/ && make reload", "/tmp/a")]
    [InlineData("uptime", "sudo tee /etc/a < /tmp/a", "/tmp/a")]
    [InlineData("uptime", "cp /var/lib/db /tmp/; cp /var/lib/db /backup/; mv /var/log/syslog /srv/", "")]
    [InlineData("echo x > /tmp/a", "cp /tmp/a /tmp/b /etc/", "/tmp/b")]
    [InlineData("make", "cp /tmp/a /etc/", "")]
    public void FindInstalledSources_Command_OmitsFilesThatAreExpectedToChange(string earlier, string command, string expected)
    {
        var steps = Compile($"{FormatStep(earlier)}, {FormatStep(command)}").Plan!.Steps;

        string.Join(' ', InstalledSourceFinder.Find(steps[1], steps[1].Command, [steps[0]])).ShouldBe(expected);
    }

    private static string FormatStep(string command, string fields = "") => $"{{command: {JsonSerializer.Serialize(command)}, {fields}}}";

    private static CompiledPlan Compile(string steps, bool infers = false, string? password = null) =>
        PlanCompiler.Compile(CreateRequest(steps, infers, password));

    private static CompileRequest CreateRequest(string steps, bool infers, string? password = null)
    {
        var loaded = RunbookLoader.Load($"runbook_id: rb-t\nhosts: web\ninputs: [{{name: name, default: shop}}]\nsteps: [{steps}]", RunbookFormat.Yaml);
        loaded.Problems.ShouldBeEmpty();
        var host = new InventoryHost
        {
            Name = "web",
            Address = "10.0.0.1",
            User = "deploy",
            KeyCredential = "cred-key",
            BecomeCredential = password,
            HostKeys = ["ssh-ed25519 AAAA"],
            Environment = TargetEnvironment.Prod,
        };
        return PlanFixture.CreateRequest(EnvironmentProfile.ProdStandard) with
        {
            Runbook = loaded.Runbook! with { Intent = infers ? RunIntent.ForMarkdown : RunIntent.AsWritten },
            Policy = Team,
            Inventory = TargetInventory.From(new Dictionary<string, InventoryHost> { ["web"] = host }),
        };
    }
}
