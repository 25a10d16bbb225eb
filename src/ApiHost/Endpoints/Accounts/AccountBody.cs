using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>Parses the request bodies for service accounts and their tokens.</summary>
internal static class AccountBody
{
    /// <summary>Reads a service account and the version that it replaces. Validation errors are added to <paramref name="body"/>.</summary>
    public static (ServiceAccount Account, long? Version) Read(string name, JsonBody body, Actor by, DateTimeOffset now)
    {
        var kind = body.OneOf<AccountKind>("kind", "The account type: 'account' for a script or service, or 'agent' for an AI agent", required: true);
        var account = new ServiceAccount
        {
            Name = name,
            Kind = kind ?? default,
            Owner = body.Name("owner",
                "The person responsible for the account (default: the caller). This person cannot approve the account's runs", AccountRules.MaxOwner)
                ?? by.Person,
            Team = body.Name("team", "The team to contact about this account", AccountRules.MaxOwner),
            Description = body.MaskedText("description", "The purpose of the account", AccountRules.MaxText),
            Roles = Distinct(body.Names("roles", "Roles: viewer, operator or both (default: operator)", 10, AccountRules.MaxOwner))
                ?? [Application.Accounts.Roles.Operator],
            Runbooks = Distinct(body.Names(
                "runbooks", "Allowed runbook IDs or patterns such as rb-disk-* (default: all runbooks)",
                    AccountRules.MaxRunbooks, AccountRules.MaxRunbook)) ?? [],
            Environments = [.. body.Several<TargetEnvironment>("environments",
                "Allowed environments (default: all)", 10, 20, "each").Distinct().Order()],
            ExpiresAt = body.Moment("expires_at", "When the account expires (default: never)"),
            StartsPerDay = body.Integer(
                "starts_per_day", "Maximum number of runs per 24 hours (default: 50 for an AI agent, otherwise unlimited)", 1, AccountRules.MaxStarts)
                ?? (kind == AccountKind.Agent ? ServiceAccount.AgentStartsPerDay : null),
            StartsPerHostPerDay = body.Integer(
                "starts_per_host_per_day", "Maximum number of runs per host per 24 hours", 1, AccountRules.MaxStarts),
        };
        foreach (var (field, message) in AccountRules.Problems(account, now)) body.Fail(field, message);
        return (account, body.Version());
    }

    /// <summary>Reads the expiry time for a new token. Validation errors are added to <paramref name="body"/>.</summary>
    public static DateTimeOffset TokenEnd(JsonBody body, DateTimeOffset now)
    {
        var end = body.Moment("expires_at",
            "When the token expires, at most 366 days from now (default: in 90 days)") ?? now + AccountRules.DefaultToken;
        if (end <= now || end > now + AccountRules.LongestToken)
            body.Fail("expires_at", $"must be in the future, and at most {AccountRules.LongestToken.TotalDays} days from now");
        return end;
    }

    private static ImmutableArray<string>? Distinct(List<string>? names) => names is null ? null : [.. names.Distinct(StringComparer.Ordinal)];
}
