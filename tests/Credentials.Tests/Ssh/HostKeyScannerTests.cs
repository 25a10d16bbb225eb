using Cavra.Actors.Installation.Processes;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.Credentials.Ssh;

[Trait("Tier", "Slow")]
public sealed class HostKeyScannerTests
{
    [SshHostsFact]
    public async Task Scan_RealHost_ReturnsItsKeyOnlyFromTheSshPort()
    {
        await using var hosts = await SshHostFixture.StartAsync(1);
        var host = hosts.All[0];

        var open = await new HostKeyScanner().ScanAsync(host.Address, 22, CancellationToken.None);
        var closed = await new HostKeyScanner().ScanAsync(host.Address, 23, CancellationToken.None);

        open.Keys.ShouldHaveSingleItem().ShouldBe(host.HostKey);
        open.Error.ShouldBeNull();
        closed.Outcome.ShouldBe(ProgramOutcome.Exited);
        closed.Keys.ShouldBeEmpty();
    }

    [Fact]
    public async Task Scan_MissingProgram_IsNotStarted()
    {
        var scan = await new HostKeyScanner("cavra-no-such-program").ScanAsync("web-1.invalid", 22, CancellationToken.None);

        scan.Outcome.ShouldBe(ProgramOutcome.NotStarted);
        scan.Keys.ShouldBeEmpty();
    }
}
