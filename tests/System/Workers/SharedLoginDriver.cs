using Cavra.Actors.Installation.Files;
using Cavra.Actors.SystemTests.Sessions;
using Cavra.Actors.Testing.Ssh;

namespace Cavra.Actors.SystemTests.Workers;

/// <summary>Sets up hosts that use key logins and runs <c>cavra do</c> on them. The client port of a command identifies its login.</summary>
internal sealed class SharedLoginDriver(DataDirectory data)
{
    private const string PrintPortCommand = "printenv SSH_CLIENT | cut -d ' ' -f 2";

    public async Task<int> GetPortAsync(string ticket, string host, string user = "operator") =>
        int.Parse(await RunCliAsync("do", "--as", user, "--ticket", ticket, "--hosts", host, "-n", "--", PrintPortCommand));

    /// <summary>Runs two commands, asserts that they share a login, and returns its port.</summary>
    public async Task<int> OpenSharedLoginAsync(string ticket, string host)
    {
        var port = await GetPortAsync(ticket, host);
        (await GetPortAsync(ticket, host)).ShouldBe(port, "the second command must reuse the login");
        return port;
    }

    /// <summary>Runs a command, asserts that it fails, and returns the CLI's output.</summary>
    public async Task<string> RunFailingCommandAsync(string ticket, string host)
    {
        var (code, output) = await SystemTestCliRunner.RunCommandAsync(
            data, data.Root, "do", "--ticket", ticket, "--hosts", host, "-n", "--", PrintPortCommand);
        code.ShouldNotBe(0, output);
        return output;
    }

    /// <param name="capability">If set, only a worker with this capability can use the key.</param>
    public async Task PutKeyAsync(string credential, string keyFile, string? capability = null)
    {
        // Use the same server as the CLI. Another server would need a few seconds to accept the credential in `host add`.
        var server = DevFile.Read(data.DevFilePath)!;
        using var admin = new HttpClient { BaseAddress = new Uri(server.Api) };
        admin.DefaultRequestHeaders.Authorization = new("Bearer", server.Tokens["admin"]);
        using var key = new ByteArrayContent(await File.ReadAllBytesAsync(keyFile));
        key.Headers.ContentType = new("application/octet-stream");
        var query = capability is null ? "?scope=dev" : "?scope=dev&capability=" + capability;
        using var response = await admin.PutAsync(new Uri($"/api/v1/credentials/{credential}{query}", UriKind.Relative), key);
        response.EnsureSuccessStatusCode();
    }

    public Task<string> AddHostAsync(string name, SshHost machine, string credential, params string[] options) => RunCliAsync(
    [
        "host", "add", name, "--as", "admin", "--address", machine.Address, "--user", machine.User, "--env", "dev", "--key", credential,
        "--host-key", machine.HostKey, .. options,
    ]);

    public async Task<string> RunCliAsync(params string[] arguments)
    {
        var (code, output) = await SystemTestCliRunner.RunCommandAsync(data, data.Root, arguments);
        code.ShouldBe(0, output);
        return output;
    }
}
