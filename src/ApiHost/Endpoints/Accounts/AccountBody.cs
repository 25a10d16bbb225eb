using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>Reads accounts and tokens from a request's body.</summary>
internal static class AccountBody
{
    /// <summary>The account and the version that it replaces; what is wrong is noted in the body.</summary>
    public static (ServiceAccount Account, long? Version) Read(string name, JsonBody body, Actor by, DateTimeOffset now)
    {
        var kind = body.OneOf<AccountKind>("kind", "account for a program, agent for an AI agent", required: true);
        var account = new ServiceAccount
        {
            Name = name,
            Kind = kind ?? default,
            Owner = body.Name("owner", "The person who answers for it and cannot approve what it starts; who asks when absent", AccountRules.MaxOwner)
                ?? by.Person,
            Team = body.Name("team", "The team to ask about it", AccountRules.MaxOwner),
            Description = body.MaskedText("description", "What it is for", AccountRules.MaxText),
            Roles = Distinct(body.Names("roles", "viewer, operator or both; operator when absent", 10, AccountRules.MaxOwner))
                ?? [Application.Accounts.Roles.Operator],
            Runbooks = Distinct(body.Names(
                "runbooks", "Ids, or beginnings such as rb-disk-*; all when absent", AccountRules.MaxRunbooks, AccountRules.MaxRunbook)) ?? [],
            Environments = [.. body.Several<TargetEnvironment>("environments", "All when absent", 10, 20, "each").Distinct().Order()],
            ExpiresAt = body.Moment("expires_at", "When the account ends; never when absent"),
            StartsPerDay = body.Integer(
                "starts_per_day", "Most runs it may start within 24 hours; when absent 50 for an agent, else no limit", 1, AccountRules.MaxStarts)
                ?? (kind == AccountKind.Agent ? ServiceAccount.AgentStartsPerDay : null),
            StartsPerHostPerDay = body.Integer(
                "starts_per_host_per_day", "Most runs within 24 hours that may act on one host", 1, AccountRules.MaxStarts),
        };
        foreach (var (field, message) in AccountRules.Problems(account, now)) body.Fail(field, message);
        return (account, body.Version());
    }

    /// <summary>When a new token is to end; what is wrong is noted in the body.</summary>
    public static DateTimeOffset TokenEnd(JsonBody body, DateTimeOffset now)
    {
        var end = body.Moment("expires_at", "When the token ends, at most 366 days from now; 90 days when absent") ?? now + AccountRules.DefaultToken;
        if (end <= now || end > now + AccountRules.LongestToken)
            body.Fail("expires_at", $"must be in the future, and at most {AccountRules.LongestToken.TotalDays} days from now");
        return end;
    }

    private static ImmutableArray<string>? Distinct(List<string>? names) => names is null ? null : [.. names.Distinct(StringComparer.Ordinal)];
}
