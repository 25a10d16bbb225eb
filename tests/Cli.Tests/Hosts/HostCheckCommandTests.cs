using Cavra.Actors.Cli.Tests.StandIn;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Cli.Tests.Hosts;

/// <summary>Tests <c>cavra host check</c> against a real SSH host with real sudo.</summary>
[Trait("Tier", "Slow")]
public sealed class HostCheckCommandTests
{
    private const string PlanJson = """
        {"steps":[
          {"step_number":1,"command":["cp","-p","/etc/motd","/etc/motd.before"],"hosts":["web-1","web-2"],"variables":["TOKEN"],
           "fields":[{"name":"become","value":"root"}],"rollback":{"command":["id"],"become":"root"}},
          {"step_number":2,"command":"id; id","hosts":["web-1"],"fields":[{"name":"become","value":"root"}],"rollback":null},
          {"step_number":3,"command":["ls"],"hosts":["web-1"],"rollback":null},
          {"step_number":4,"command":["reboot"],"hosts":["db-1"],"fields":[{"name":"become","value":"root"}],"rollback":null}]}
        """;

    [SshHostsFact]
    public async Task HostCheck_PrintsSudoersLinesAndMarksMissingOnes()
    {
        await using var hosts = await SshHostFixture.StartAsync(new SshHostOptions("web-1") { Sudoers = "deploy ALL=(root) NOPASSWD: /usr/bin/id" });
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/hosts/web-1", BuildHostJson(hosts["web-1"])).AddResponse("POST /api/v1/executions/preview", PlanJson);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "check", "web-1", "--for", "rb-x", "--identity", hosts.KeyFile)).ShouldBe(1, cli.Error);

        cli.Out.ReplaceLineEndings("\n").ShouldBe("""
            # web-1, sudoers: visudo -f /etc/sudoers.d/cavra
            # step 1: MISSING
            deploy ALL=(root) NOPASSWD: /usr/bin/cp -p /etc/motd /etc/motd.before
            Defaults!/usr/bin/cp env_keep += "TOKEN"
            # step 1 (rollback): already allowed
            deploy ALL=(root) NOPASSWD: /usr/bin/id ""
            Defaults!/usr/bin/id env_keep += "TOKEN"
            # step 2: MISSING
            deploy ALL=(root) NOPASSWD: /bin/sh ""

            """.ReplaceLineEndings("\n"));

        // The output must be a valid sudoers file.
        await File.WriteAllTextAsync(Path.Combine(hosts["web-1"].Root, "etc/sudoers"), cli.Out);
        using var recheck = new CliTestHarness(api);
        (await recheck.RunAsync("host", "check", "web-1", "--for", "rb-x", "--identity", hosts.KeyFile)).ShouldBe(0, recheck.Out);
    }

    [SshHostsFact]
    public async Task HostCheck_LoginDenied_PrintsLinesAsNotChecked()
    {
        await using var hosts = await SshHostFixture.StartAsync(1);
        await using var api = (await StandInApi.StartAsync())
            .AddResponse("GET /api/v1/hosts/web-1", BuildHostJson(hosts["host-1"])).AddResponse("POST /api/v1/executions/preview", PlanJson);
        using var cli = new CliTestHarness(api);

        (await cli.RunAsync("host", "check", "web-1", "--for", "rb-x", "--ssh-config", "/dev/null")).ShouldBe(0, cli.Error);

        cli.Out.ShouldContain("# step 2: not checked\ndeploy ALL=(root) NOPASSWD: /bin/sh \"\"\n");
        cli.Error.ShouldContain("Permission denied");
    }

    private static string BuildHostJson(SshHost host) => $$"""
        {"name":"web-1","address":"{{host.Address}}","port":{{host.Port}},"user":"{{host.User}}","become_method":"sudo","become_credential":null,
         "environment":"dev","host_keys":["{{host.HostKey}}"],"version":1}
        """;
}
