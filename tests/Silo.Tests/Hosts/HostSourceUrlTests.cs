using Cavra.Actors.Silo.Hosts;
using Cavra.Actors.Silo.Settings;

namespace Cavra.Actors.Silo.Tests.Hosts;

public sealed class HostSourceUrlTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Theory]
    [InlineData("http://localhost:8080/hosts")]
    [InlineData("http://127.0.0.2/hosts")]
    [InlineData("http://[::1]/hosts")]
    public void LoadFromFile_LoopbackHttpUrl_IsAccepted(string address) => LoadSource(address).Url.ShouldBe(new Uri(address));

    [Fact]
    public void LoadFromFile_RemoteHttpUrl_IsRejected() =>
        Should.Throw<SettingException>(() => LoadSource("http://localhost.example/hosts")).Message.ShouldContain("must use an https URL");

    private HostSource LoadSource(string address)
    {
        File.WriteAllText(_path, $$"""[{"name": "cmdb", "tenant": "demo", "url": "{{address}}"}]""");
        return HostSource.LoadFromFile(new Setting("Hosts:Sources", "", "", ""), _path).ShouldHaveSingleItem();
    }
}
