using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Silo.Hosts;

namespace Cavra.Actors.Silo.Tests.Hosts;

public sealed class HostSourceProgramTests
{
    [Fact]
    public async Task ReadInventory_Program_InheritsOnlyThePath() =>
        (await ReadAsync("env")).ShouldBe($"PATH={Environment.GetEnvironmentVariable("PATH")}\n");

    [Fact]
    public async Task ReadInventory_ProgramFails_ReportsItsExitCodeAndError()
    {
        var failure = await Should.ThrowAsync<HostSourceException>(() => ReadAsync("sh", "-c", "echo expired >&2; exit 7"));

        failure.Message.ShouldMention("7 ... expired");
    }

    [Fact]
    public async Task ReadInventory_EndlessOutput_ReportsTheLimit()
    {
        var failure = await Should.ThrowAsync<HostSourceException>(() => ReadAsync("yes"));

        failure.Message.ShouldMention($"{HostFile.MaxBytes}");
    }

    private static async Task<string> ReadAsync(params string[] program)
    {
        using var http = new HttpClient();
        var source = new HostSource { Name = "fleet", Tenant = "acme", Program = [.. program] };
        return Encoding.UTF8.GetString(await new HostSourceReader(http).ReadInventoryAsync(source, CancellationToken.None));
    }
}
