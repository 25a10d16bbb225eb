using Cavra.Actors.Hosts;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Runbooks.StepConnectors.Ssh;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Runbooks.Tests.StepConnectors;

public sealed class SshConnectorTests
{
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIFaKLdoaiNd5hlGNmr9VX3c0E2bTyOJZp5y0XIqfQz9a";

    [Fact]
    public void Compile_StepOnHosts_ListsHostsLocksAndCredentials()
    {
        var step = CompileForHosts("web-1, web-2").Plan!.Steps[1];

        step.Connector.ShouldBe("ssh");
        step.Hosts.Select(h => h.Name).ShouldBe(["web-1", "web-2"]);
        step.Rollout.ShouldBe(new Rollout(1, 1, 0));
        step.Targets.ShouldBe(["host:web-1", "host:web-2"]);
        step.Credentials.Select(c => c.Id).ShouldBe(["cred-key"]);
    }

    [Fact]
    public void Compile_HostKeyOrAddressChanged_ChangesDigest()
    {
        var before = CompileForHosts("web-1").Plan!.Steps[1].Digest;

        CompileForHosts("web-1", host => host with { HostKeys = [HostKey.Replace("Qz9a", "Qz9b", StringComparison.Ordinal)] })
            .Plan!.Steps[1]
            .Digest.ShouldNotBe(before);
        CompileForHosts("web-1", host => host with { Address = "10.0.0.9" }).Plan!.Steps[1].Digest.ShouldNotBe(before);
    }

    [Fact]
    public void Compile_HostWithoutKnownKey_ReturnsRefusal()
    {
        var problem = CompileForHosts("web-1", host => host with { HostKeys = [] }).Problems.ShouldHaveSingleItem();

        problem.Code.ShouldBe("hosts_invalid");
        problem.Detail.ShouldContain("cavra host scan web-1");
    }

    [Fact]
    public void Compile_JumpHostCycle_ReturnsRefusal() =>
        CompileForHosts("web-1", host => host with { JumpHost = host.Name == "web-1" ? "web-2" : "web-1" }).Problems[0].Detail.ShouldContain("cycle");

    [Fact]
    public void CreateLaunch_Command_IsSentOnStandardInput()
    {
        var step = CompileForHosts("web-1").Plan!.Steps[1];
        var launch = new SshConnector().CreateLaunch(new ConnectorCall(step, step.Command, step.Hosts[0], "n0nce"));

        launch.Connection.ShouldNotBeNull().Command.ShouldBe("/bin/sh");
        launch.Argv.ShouldNotContain(word => word.Contains("hello", StringComparison.Ordinal));
        launch.InputScript!.ShouldContain("exec 'echo' 'hello'");
        launch.Network.ShouldBe(["10.0.0.1:22"]);
        launch.Files.Single(f => f.Name == "known_hosts").Text.ShouldBe($"web-1 {HostKey}\n");
    }

    [Theory]
    [InlineData("ssh: connect to host 10.0.0.1 port 22: Connection refused", StepReason.Unreachable, "Connection refused")]
    [InlineData("root@10.0.0.1: Permission denied (publickey).", StepReason.Unreachable, "Permission denied")]
    [InlineData(
        "@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\nSHA256:abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQ.",
        StepReason.HostKeyChanged,
        "SHA256:abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQ, but the inventory has SHA256:"
    )]
    public void ClassifyFailure_ShellNeverReached_ReturnsNotRunWithReason(string errorOutput, StepReason reason, string detail)
    {
        var failure = ClassifyFailure(new ConnectorExitResult(255, CommandStarted: false, null, errorOutput))!;

        failure.ShouldSatisfyAllConditions(
            f => f.Reason.ShouldBe(reason),
            f => f.Outcome.ShouldBe(StepOutcome.NotRun),
            f => f.Detail.ShouldContain(detail)
        );
    }

    [Theory]
    [InlineData("This account is currently not available.\n", "This account is currently not available.")]
    [InlineData(
        "Received disconnect from 10.0.0.1 port 22:2: Too many authentication failures\r\nDisconnected from 10.0.0.1 port 22\r\n",
        "Too many authentication failures")]
    [InlineData("Your account has expired.\n\nConnection closed by 10.0.0.1 port 22\r\n", "Your account has expired.")]
    [InlineData("10.0.0.1:22: Exceeded MaxStartups", "10.0.0.1:22: Exceeded MaxStartups")]
    [InlineData("Connection closed by 10.0.0.1 port 22\r\n", "Connection closed by 10.0.0.1 port 22")]
    [InlineData(
        "Only for staff.\nann@10.0.0.1: Permission denied (publickey).\r\n",
        "ann@10.0.0.1: Permission denied (publickey). The server says: Only for staff.")]
    [InlineData("\u001b[31mNo\u001b[0m\n", "[31mNo [0m")]
    public void ClassifyFailure_LoginRejected_ReportsServerMessageOnOneLine(string errorOutput, string expectedMessage) =>
        ClassifyFailure(new ConnectorExitResult(255, CommandStarted: false, null, errorOutput))!.Detail.ShouldBe("web-1 cannot be reached: " + expectedMessage);

    [Fact]
    public void ClassifyFailure_LongServerMessage_IsTruncated() =>
        ClassifyFailure(new ConnectorExitResult(255, CommandStarted: false, null, string.Concat(Enumerable.Repeat(new string('x', 900) + "\n", 9))))!
            .Detail.Length.ShouldBeLessThan(400);

    [Theory]
    [InlineData("Exceeded MaxStartups", true)]
    [InlineData("kex_exchange_identification: read: Connection reset by peer", true)]
    [InlineData("10.0.0.1:22: Connection refused", true)]
    [InlineData("Connection closed by 10.0.0.1 port 22", true)]
    [InlineData("ann@10.0.0.1: Permission denied (publickey).\nConnection closed by 10.0.0.1 port 22", false)]
    [InlineData("Too many authentication failures\nConnection closed by 10.0.0.1 port 22", false)]
    [InlineData("Host key verification failed.", false)]
    [InlineData("10.0.0.1:22: No route to host", false)]
    public void GetMaxAttempts_FailedLogin_RetriesOnlyTransientErrors(string errorOutput, bool isRetried)
    {
        var step = CompileForHosts("web-1").Plan!.Steps[1];
        var launch = new SshConnector().CreateLaunch(new ConnectorCall(step, step.Command, step.Hosts[0], "n0nce"));

        (launch.Connection!.Hops[0].GetMaxAttempts(errorOutput) > 1).ShouldBe(isRetried);
    }

    [Fact]
    public void ClassifyFailure_CommandExitsWith255_IsNotConnectionLoss()
    {
        ClassifyFailure(new ConnectorExitResult(255, CommandStarted: true, CommandExitCode: 255, "")).ShouldBeNull();
        ClassifyFailure(new ConnectorExitResult(255, CommandStarted: true, CommandExitCode: null, ""))!.Outcome.ShouldBe(StepOutcome.Unknown);
    }

    [Fact]
    public void ClassifyFailure_ConnectionLostAfterSend_ReturnsUnknownOutcome()
    {
        ClassifyFailure(new ConnectorExitResult(null, CommandStarted: false, CommandExitCode: null, "") { WasSent = true })!.Outcome.ShouldBe(
            StepOutcome.Unknown);
        // The user's login shell exited without reading the command.
        var refused = new ConnectorExitResult(1, CommandStarted: false, CommandExitCode: null, "This account is not available.") { WasSent = true };
        ClassifyFailure(refused)!.Outcome.ShouldBe(StepOutcome.NotRun);
    }

    [Theory]
    [InlineData("--failed", null)]
    [InlineData("status nginx", null)]
    [InlineData("restart nginx", null)]
    [InlineData("restart nginx.service", null)]
    [InlineData("restart nginx mysql", "mysql")]
    [InlineData("restart", "requires a unit name")]
    [InlineData("stop nginx*", "nginx*")]
    [InlineData("-H other status", "-H")]
    [InlineData("--root=/x status", "--root=/x")]
    [InlineData("poweroff", "poweroff")]
    [InlineData("edit nginx", "edit")]
    public void GetDenialReason_SystemctlCall_AllowsOnlyReadsAndDeclaredServices(string call, string? expectedText)
    {
        var refusal = SystemctlCallValidator.GetDenialReason(call.Split(' '), ["nginx"]);
        if (expectedText is null) refusal.ShouldBeNull();
        else refusal.ShouldNotBeNull().ShouldContain(expectedText);
    }

    [Fact]
    public void Compile_CertificateHost_RequiresCapabilityButNoStoredKey()
    {
        var plan = CompileForHosts("web-1", host => host with { KeyCredential = null, Certificate = true }).Plan!;

        plan.Steps[1].Credentials.ShouldBeEmpty();
        plan.Steps[1].Digest.ShouldNotBe(CompileForHosts("web-1").Plan!.Steps[1].Digest);
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
        CompileForHosts("web-1").Plan!.Requirements.Capabilities.ShouldNotContain(StandardWorker.Capability);
    }

    [Fact]
    public void Compile_KeyExchange_ChangesDigestAndRequiresCapability()
    {
        var plain = CompileForHosts("web-1").Plan!;

        var plan = CompileForHosts("web-1", host => host with { KeyExchange = "curve25519-sha256" }).Plan!;

        plan.Steps[1].Digest.ShouldNotBe(plain.Steps[1].Digest);
        plan.Requirements.Capabilities.Except(plain.Requirements.Capabilities).ShouldBe([StandardWorker.Capability]);
    }

    [Fact]
    public void Compile_LoginProfile_ChangesDigestAndRequiresCapability()
    {
        var plain = CompileForHosts("web-1").Plan!;

        var plan = CompileForHosts("web-1", host => host with { LoginProfile = true }).Plan!;

        plan.Steps[1].Digest.ShouldNotBe(plain.Steps[1].Digest);
        plan.Requirements.Capabilities.Except(plain.Requirements.Capabilities).ShouldBe([StandardWorker.Capability]);
    }

    [Fact]
    public void GetForcedCommand_Step_IsCommandSpecificAndSafeForAnyLoginShell()
    {
        var step = CompileForHosts("web-1", host => host with { Certificate = true }).Plan!.Steps[1] with
        {
            Command = new StepCommand { Argv = ["service", "web", "restart"] },
            Credentials = [new CredentialUse("cred-db", "DB", 60)],
            Files = [new InputFile("dump", "a.sql", 1, new string('a', 64))],
        };

        var call = new ConnectorCall(step, step.Command, step.Hosts[0], "n0nce");
        var command = SshConnector.GetForcedCommand(call, step.Hosts[0]);

        command.ShouldBe(SshConnector.GetForcedCommand(call with { Nonce = "n0nce" }, step.Hosts[0]));
        command.ShouldNotBe(SshConnector.GetForcedCommand(call with { Command = new StepCommand { Argv = ["id"] } }, step.Hosts[0]));
        command.ShouldNotContain('\n');
        command.AsSpan()["/bin/sh -c '".Length..^1].ContainsAny('\'', '\\', '!').ShouldBeFalse("it passes through login shells of every kind");
    }

    private static ConnectorFailure? ClassifyFailure(ConnectorExitResult exitResult)
    {
        var step = CompileForHosts("web-1").Plan!.Steps[1];
        return new SshConnector().ClassifyFailure(new ConnectorCall(step, step.Command, step.Hosts[0], "n0nce"), exitResult);
    }

    private static CompiledPlan CompileForHosts(string hosts, Func<InventoryHost, InventoryHost>? change = null)
    {
        var inventory = Enumerable.Range(1, 2).Select(n => new InventoryHost
        {
            Name = $"web-{n}",
            Address = $"10.0.0.{n}",
            User = "deploy",
            KeyCredential = "cred-key",
            HostKeys = [HostKey],
            Environment = TargetEnvironment.Dev,
        }).Select(host => change?.Invoke(host) ?? host).ToDictionary(host => host.Name, StringComparer.Ordinal);
        var request = PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, stepFields: $"hosts: \"{hosts}\"");
        return PlanCompiler.Compile(request with { Inventory = TargetInventory.From(inventory) });
    }
}
