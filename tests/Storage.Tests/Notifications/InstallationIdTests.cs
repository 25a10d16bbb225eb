namespace Cavra.Actors.Storage.Tests.Notifications;

public sealed class InstallationIdTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Fact]
    public async Task GetInstallationId_TwoServersOnOneDatabase_ReturnsSameId()
    {
        await using var second = await fixture.OpenStorageAsync();
        var id = await fixture.Storage.Notifications.GetInstallationIdAsync();
        Guid.Parse(id).ShouldNotBe(Guid.Empty);
        (await second.Notifications.GetInstallationIdAsync()).ShouldBe(id);
    }
}
