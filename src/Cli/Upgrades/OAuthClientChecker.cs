using Cavra.Actors.Client;
using AccountRequestsGetOptions = Cavra.Actors.Client.Models.AccountRequestsGetOptions;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>Finds the OAuth clients that can count as people on a server of release 1.3.0 or earlier, and will count as AI agents.</summary>
internal sealed class OAuthClientChecker(CavraClient client)
{
    private const string Kind = "oauth_client";
    private const string Code = "becomes_agent";
    private const int MaxRequests = 2000;
    private const int PageSize = 200;

    internal async Task<List<UpgradeReportRow>> CheckAsync(CancellationToken cancellationToken)
    {
        // The server gives this warning exactly if it has an identity provider and treats unlisted clients as people.
        var report = await ReadIfAvailableAsync(() => client.Diagnostics.GetAsync(cancellationToken));
        if (report is null) return [];
        if (report.Checks.Any(check => check is { Name: "server", Status: "skipped" }))
        {
            var skipped = UpgradeFinding.CreateUnchecked("only an admin of the admin tenant can check the OAuth clients.");
            return [new(Kind, "*", skipped.Code, skipped.Detail)];
        }

        if (!report.Checks.Any(check => check.Name == "ai_agents")) return [];
        return
        [
            new(Kind, "*", Code, "Every client other than the console and the CLI will count as an AI agent, which cannot approve. "
                + "The server does not record them all, so check your identity provider. List those that people use themselves in "
                + "CAVRA_PERSON_CLIENTS, and remove CAVRA_AGENTS__UNLISTED_CLIENTS=false if it is set."),
            .. (await ListSeenClientsAsync(cancellationToken)).Select(name => new UpgradeReportRow(
                Kind, name, Code, "Has made requests as an AI agent, and will count as one on every route. "
                    + "If people also use it themselves, list it in CAVRA_PERSON_CLIENTS.")),
        ];
    }

    private static async Task<T?> ReadIfAvailableAsync<T>(Func<Task<T>> read)
        where T : class
    {
        try
        {
            return await read();
        }
        catch (CliFailureException error) when (error.Details.Status == 404)
        {
            return null;
        }
    }

    // The server records a client only if it has used MCP or is a listed agent.
    private async Task<IEnumerable<string>> ListSeenClientsAsync(CancellationToken cancellationToken)
    {
        var cli = await ReadIfAvailableAsync(() => client.Auth.Cli.GetAsync(cancellationToken));
        var requests = await client.AccountRequests.ListAsync(new AccountRequestsGetOptions { Limit = PageSize }, cancellationToken)
            .Take(MaxRequests).ToListAsync(cancellationToken);
        return requests.Where(request => request is { Person.Length: > 0, Account.Length: > 0 } && request.Account != cli?.ClientId)
            .Select(request => request.Account).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);
    }
}
