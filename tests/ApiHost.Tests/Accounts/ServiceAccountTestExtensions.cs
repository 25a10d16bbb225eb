using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

/// <summary>Helpers that create service accounts and send requests as them.</summary>
internal static class ServiceAccountTestExtensions
{
    public const string AccountsPath = "/api/v1/accounts";

    /// <summary>
    /// Creates an account with a token and returns a client for it. The owner is <c>olga</c> unless <paramref name="extraFields"/> overrides it.
    /// </summary>
    public static async Task<TestApiClient> CreateAccountClientAsync(
        this TestTenant tenant, string name, string kind = "account", params (string Field, object Value)[] extraFields)
    {
        var body = new Dictionary<string, object> { ["kind"] = kind, ["owner"] = "olga" };
        foreach (var (field, value) in extraFields) body[field] = value;
        var response = await tenant.Admin.PutAsync($"{AccountsPath}/{name}", body);
        response.Status.ShouldBeOneOf([200, 201], response.Text);
        return tenant.Host.CreateClient(await tenant.CreateAccountTokenAsync(name));
    }

    public static async Task<string> CreateAccountTokenAsync(this TestTenant tenant, string name)
    {
        var response = await tenant.Admin.PostAsync($"{AccountsPath}/{name}/tokens", null);
        response.Status.ShouldBe(201, response.Text);
        return response["secret"].GetString()!;
    }

    public static Task<TestApiResponse> StartSessionAsync(this TestApiClient client, string runbook, string ticket = "INC-1", string profile = "dev-flex") =>
        client.PostAsync("/api/v1/executions", new { ticket_id = ticket, runbook_id = runbook, environment_profile = profile });

    /// <summary>Returns the audit log entries for an action, newest first.</summary>
    public static async Task<List<(string Actor, string Object, string Outcome, string? Detail)>> GetAuditEntriesAsync(
        this TestTenant tenant, string action) =>
    [
        .. from row in (await tenant.Auditor.GetAsync("/api/v1/audit?limit=200"))["items"].EnumerateArray()
           where row.GetProperty("action").GetString() == action
           select (
               row.GetProperty("actor").GetString()!, row.GetProperty("object").GetString()!, row.GetProperty("outcome").GetString()!,
               row.GetProperty("detail").GetString()),
    ];
}
