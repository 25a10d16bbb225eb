using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.WorkerAgent.Tests.HostChanges;

/// <summary>Starts the hosts <c>gnu</c> and <c>busybox</c> on first use. On the second, the shell and all file tools are BusyBox's.</summary>
public sealed class ChangeHostsFixture : IAsyncDisposable
{
    internal const string DeployId = "59213";
    private const string Sudoers = "Defaults !fqdn\ndeploy ALL=(ALL) NOPASSWD: ALL";

    // The host mounts etc/power as the first folder of its PATH.
    private const string InstallBusyBox = """
        for name in awk base64 cat chgrp chmod chown cp date head id install ln ls mkdir mv readlink rm rmdir sed sha256sum sort stat tee touch tr; do
          busybox --list | grep -qx "$name" && ln -s "$(realpath "$(command -v busybox)")" "etc/power/$name"
        done
        rm bin; mkdir bin; ln -s /usr/bin/* bin/; ln -sf "$(realpath "$(command -v busybox)")" bin/sh
        """;

    private readonly Lazy<Task<SshHostFixture>> _hosts = new(async () =>
    {
        var hosts = await SshHostFixture.StartAsync(
            [.. "gnu busybox".Split().Select(name => new SshHostOptions(name)
            {
                Sudoers = Sudoers,
                Shell = "/bin/dash",
                ExtraSshdConfig = "LogLevel ERROR",
                HasFullDisks = name == "busybox",
            })]);
        await SetupProgramRunner.RunAsync(hosts["busybox"].Root, "sh", "-c", InstallBusyBox);
        return hosts;
    });

    internal Task<SshHostFixture> GetHostsAsync()
    {
        TestPrograms.RequireInUsr("busybox");
        TestPrograms.RequireInUsr("setfacl");
        TestPrograms.RequireInUsr("setfattr");
        return _hosts.Value;
    }

    public async ValueTask DisposeAsync()
    {
        if (_hosts.IsValueCreated)
            await (await _hosts.Value).DisposeAsync();
    }
}
