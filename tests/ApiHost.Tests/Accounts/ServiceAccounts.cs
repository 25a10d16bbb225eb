using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Accounts;

/// <summary>Helpers that create service accounts and send requests as them.</summary>
internal static class ServiceAccounts
{
    public const string Root = "/api/v1/accounts";

    /// <summary>
    /// Creates an account with a token and returns a client for it. The owner is <c>olga</c> unless <paramref name="more"/> overrides it.
    /// </summary>
    public static async Task<ApiClient> Account(this Tenant tenant, string name, string kind = "account", params (string Field, object Value)[] more)
    {
        var body = new Dictionary<string, object> { ["kind"] = kind, ["owner"] = "olga" };
        foreach (var (field, value) in more) body[field] = value;
        var made = await tenant.Admin.Put($"{Root}/{name}", body);
        made.Status.ShouldBeOneOf([200, 201], made.Text);
        return tenant.Host.Client(await tenant.Token(name));
    }

    public static async Task<string> Token(this Tenant tenant, string name)
    {
        var made = await tenant.Admin.Post($"{Root}/{name}/tokens", null);
        made.Status.ShouldBe(201, made.Text);
        return made["secret"].GetString()!;
    }

    public static Task<ApiAnswer> Start(this ApiClient client, string runbook, string ticket = "INC-1", string profile = "dev-flex") =>
        client.Post("/api/v1/executions", new { ticket_id = ticket, runbook_id = runbook, environment_profile = profile });

    /// <summary>Returns the audit log entries for an action, newest first.</summary>
    public static async Task<List<(string Actor, string Object, string Outcome, string? Detail)>> Audited(this Tenant tenant, string action) =>
    [
        .. from row in (await tenant.Auditor.Get("/api/v1/audit?limit=200"))["items"].EnumerateArray()
           where row.GetProperty("action").GetString() == action
           select (
               row.GetProperty("actor").GetString()!, row.GetProperty("object").GetString()!, row.GetProperty("outcome").GetString()!,
               row.GetProperty("detail").GetString()),
    ];
}
