using Cavra.Actors.Testing.Keys;

namespace Cavra.Actors.Credentials.Vault;

public sealed class VaultCaFileTests : IDisposable
{
    private readonly string _caFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_caFile);

    [Theory]
    [InlineData("root", true)]
    [InlineData("intermediate", true)]
    [InlineData("sibling", false)]
    public async Task Request_ServerUnderIntermediateCa_TrustsOnlyItsOwnChain(string ca, bool isTrusted)
    {
        await using var server = await IntermediateCaServer.StartAsync();
        await File.WriteAllTextAsync(_caFile, server.GetCaPem(ca), TestContext.Current.CancellationToken);
        var settings = new Dictionary<string, string?> { ["ADDRESS"] = server.Address.ToString(), ["CA_FILE"] = _caFile };
        using var http = new HttpClient(new VaultHttpHandler(VaultOptions.FromSettings(settings.GetValueOrDefault, needsLogin: false)!));

        var error = await Record.ExceptionAsync(
            () => http.GetStringAsync(new Uri(server.Address, "/v1/sys/health"), TestContext.Current.CancellationToken));

        if (isTrusted) error.ShouldBeNull();
        else error.ShouldBeOfType<VaultException>().Message.ShouldContain("certificate");
    }
}
