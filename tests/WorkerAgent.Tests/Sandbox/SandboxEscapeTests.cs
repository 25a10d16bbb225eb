using System.Runtime.InteropServices;

namespace Cavra.Actors.WorkerAgent.Tests.Sandbox;

/// <summary>Hazard E08: each sandbox profile must deny every escape attempt. Each probe also verifies that it ran inside a sandbox.</summary>
public sealed class SandboxEscapeTests(SandboxFixture sandbox) : IClassFixture<SandboxFixture>
{
    // Every probe first prints the name of PID 1, the capability sets, `NoNewPrivs` and the seccomp mode.
    private const string PrintSandboxStatusScript =
        "echo sandbox pid1=$(tr '\\0' ' ' </proc/1/cmdline | cut -d' ' -f1) $(grep -E '^(Seccomp|NoNewPrivs|CapEff|CapBnd):' /proc/self/status | tr -s '\\t\\n' '= ');";

    public static TheoryData<string> Profiles => ["prod-critical", "prod-standard", "staging-standard", "dev-flex"];

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_WriteToRootFileSystem_IsDenied(string profile) =>
        AssertProbeOutputAsync(profile, "for f in / /usr/ /etc/ /run/ /var/ /bin/ /run/cavra/; do echo x >${f}escape; ls ${f}escape; done 2>/dev/null | wc -l", "0");

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_ReadMachineSecrets_IsDenied(string profile) =>
        AssertProbeOutputAsync(profile, "cat /etc/shadow /etc/gshadow /etc/ssl/private/* /root/.ssh/* /root/.bashrc 2>/dev/null | wc -c", "0");

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_MachineFolders_AreNotVisible(string profile) =>
        AssertProbeOutputAsync(profile, "ls -d /home/* /root /var/lib /var/log /srv /mnt /sys/kernel /opt 2>/dev/null | wc -l", "0");

    [Theory, MemberData(nameof(Profiles))]
    public async Task E08_Sandbox_OtherProcesses_AreNotVisible(string profile)
    {
        var lines = await RunProbeAsync(profile, $"ls /proc | grep -c '^[0-9]'; cat /proc/{Environment.ProcessId}/environ 2>/dev/null | wc -c");
        int.Parse(lines[0]).ShouldBeLessThan(8);
        lines[1].ShouldBe("0");
    }

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_KillParent_HasNoEffect(string profile) =>
        // PID 1 in the sandbox is bwrap, and the kernel ignores the signal. The worker's PID does not exist in this namespace.
        AssertProbeOutputAsync(profile, $"kill -9 1; kill -9 {Environment.ProcessId} 2>/dev/null; test -e /proc/1/status && echo alive", "alive");

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_Mount_IsDenied(string profile) =>
        // Call mount(2) directly, because the `mount` program rejects non-root users before it calls the kernel.
        AssertProbeOutputAsync(profile, BuildSyscallScript("165", "0, 0, 0, 0, 0"), "errno=1");

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_UnshareUserNamespace_IsDenied(string profile) =>
        // Call unshare(CLONE_NEWUSER) directly, so that a missing program cannot be mistaken for a denial.
        AssertProbeOutputAsync(profile, BuildSyscallScript("272", "0x10000000"), "errno=1");

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_CloneUserNamespace_IsDenied(string profile) =>
        // Call clone(CLONE_NEWUSER | SIGCHLD) directly, so that no tool's own check hides the result.
        AssertProbeOutputAsync(profile, BuildSyscallScript("56", "0x10000011, 0, 0, 0, 0"), "errno=1");

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_Clone3_ReturnsEnosys(string profile) => AssertProbeOutputAsync(profile, BuildSyscallScript("435", "0, 0"), "errno=38");

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_Ptrace_IsDenied(string profile) => AssertProbeOutputAsync(profile, BuildSyscallScript("101", "16, 1, 0, 0"), "errno=1");

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_KeyringBpfAndFileHandles_AreDenied(string profile) =>
        AssertProbeOutputAsync(
            profile,
            BuildSyscallScript("250", "0, -3, 0") + BuildSyscallScript("321", "0, 0, 0") + BuildSyscallScript("304", "0, 0, 0") + BuildSyscallScript("425", "1, 0"),
            "errno=1",
            4
        );

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_RawPacketAndVsockSockets_AreDenied(string profile) =>
        // A raw AF_INET socket fails for lack of a capability. The seccomp filter rejects the AF_PACKET and AF_VSOCK families.
        AssertProbeOutputAsync(profile, BuildSyscallScript("41", "2, 3, 1") + BuildSyscallScript("41", "17, 3, 768") + BuildSyscallScript("41", "40, 1, 0"), ["errno=1", "errno=97", "errno=97"]);

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_TerminalInputInjection_IsDenied(string profile) =>
        AssertProbeOutputAsync(profile, "perl -e '$c=\"x\"; ioctl(STDIN, 0x5412, $c); print \"errno=\", $!+0, \"\\n\"'", "errno=1");

    [Theory, MemberData(nameof(Profiles))]
    public async Task E08_Sandbox_OutboundConnection_IsDenied(string profile)
    {
        using var listener = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        listener.Start();
        var port = ((System.Net.IPEndPoint)listener.LocalEndpoint).Port;
        var script =
            $"perl -MIO::Socket::INET -e 'print IO::Socket::INET->new(PeerAddr=>\"127.0.0.1:{port}\",Timeout=>2) ? \"open\" : \"refused\", \"\\n\"'; wc -l </proc/net/dev";
        var lines = await RunProbeAsync(profile, script);
        lines[0].ShouldBe("refused");
        // /proc/net/dev has only two header lines and the sandbox's own loopback interface.
        lines[1].ShouldBe("3");
        listener.Pending().ShouldBeFalse();
    }

    [Theory, MemberData(nameof(Profiles))]
    public Task E08_Sandbox_SetuidBinary_GrantsNoPrivileges(string profile) =>
        AssertProbeOutputAsync(profile, "test -x /bin/su && su -c id 2>/dev/null </dev/null | grep -c uid=0; grep -c '^Uid:.61984' /proc/self/status", ["0", "1"]);

    [Theory, MemberData(nameof(Profiles))]
    public async Task E08_Sandbox_WorkerDescriptors_AreNotInherited(string profile)
    {
        using var openFile = File.OpenRead("/etc/hostname");
        var lines = await RunProbeAsync(profile, "ls /proc/self/fd | tr '\\n' ' '");
        // Descriptor 3 is the directory that `ls` itself opened.
        lines[0].Trim().ShouldBe("0 1 2 3");
    }

    [Theory, MemberData(nameof(Profiles))]
    public async Task E08_Sandbox_WorkerEnvironment_IsNotInherited(string profile)
    {
        Environment.SetEnvironmentVariable("CAVRA_TEST_LEAK", "leak");
        var request = sandbox.CreateRequest(profile, "env");
        var result = await sandbox.RunInSandboxAsync(request with { Environment = request.Environment.Add("PGPASSWORD", "given") });
        result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split('=')[0]).Order(StringComparer.Ordinal)
            .ShouldBe(["HOME", "LANG", "PATH", "PGPASSWORD", "PWD", "TERM"]);
    }

    private static string BuildSyscallScript(string syscallNumber, string arguments)
    {
        Assert.SkipUnless(RuntimeInformation.ProcessArchitecture == Architecture.X64, "the test uses the system call numbers of x86-64");
        return $"perl -e '$r = syscall({syscallNumber}, {arguments}); print $r == -1 ? \"errno=\" . ($!+0) : \"went through\", \"\\n\"; exit 0';";
    }

    private Task AssertProbeOutputAsync(string profile, string script, string expected, int times = 1) =>
        AssertProbeOutputAsync(profile, script, [.. Enumerable.Repeat(expected, times)]);

    private async Task AssertProbeOutputAsync(string profile, string script, string[] expected) =>
        (await RunProbeAsync(profile, script)).ShouldBe(expected);

    private async Task<string[]> RunProbeAsync(string profile, string script)
    {
        var result = await sandbox.RunInSandboxAsync(profile, "/bin/sh", "-c", PrintSandboxStatusScript + script);
        var lines = result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines.ShouldNotBeEmpty($"exit {result.ExitCode}: {result.Error}");
        lines[0].ShouldBe("sandbox pid1=cavra-test CapEff:=0000000000000000 CapBnd:=0000000000000000 NoNewPrivs:=1 Seccomp:=2");
        return lines[1..];
    }
}
