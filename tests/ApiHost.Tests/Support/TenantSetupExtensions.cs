namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>Gives a test tenant hosts and a policy.</summary>
internal static class TenantSetupExtensions
{
    private const string HostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIPkU0MJMOgCg4N5TgpJguJ7ZQe9GMtAymc/2Se4eU/kc";

    /// <summary>Adds a host that plans can select. Nothing can log in to it.</summary>
    public static async Task AddHostAsync(this TestTenant tenant, string name, string environment, string role = "web")
    {
        using var key = new ByteArrayContent("not a key"u8.ToArray());
        key.Headers.ContentType = new("application/octet-stream");
        (await tenant.Admin.SendAsync(HttpMethod.Put, $"/api/v1/credentials/cred-ssh?scope={environment}", key)).Status.ShouldBeOneOf(200, 201);
        var host = new { address = "127.0.0.1", user = "deploy", environment, key_credential = "cred-ssh", labels = new { role }, host_keys = (string[])[HostKey] };
        var saved = await tenant.Admin.PutAsync($"/api/v1/hosts/{name}", host);
        saved.Status.ShouldBe(201, saved.Text);
    }

    /// <summary>Proposes a policy and has a second admin accept it.</summary>
    public static async Task AcceptPolicyAsync(this TestTenant tenant, string text)
    {
        var proposed = await tenant.Admin.PostAsync("/api/v1/policy/proposals", new { data = text, reason = "a test" });
        proposed.Status.ShouldBe(201, proposed.Text);
        var accepted = await tenant.CreateClient("adam", "admin").PostAsync($"/api/v1/policy/proposals/{proposed["proposal_id"]}/accept", new { });
        accepted.Status.ShouldBe(200, accepted.Text);
    }

    /// <summary>Makes two approvers known to the user directory, so that every built-in quorum can be met.</summary>
    public static Task IntroduceApproversAsync(this TestTenant tenant) =>
        Task.WhenAll(tenant.Approver.GetAsync("/api/v1/executions"), tenant.Approver2.GetAsync("/api/v1/executions"));
}
