using Cavra.Actors.Accounts;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Domain.Accounts;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Accounts;

/// <summary>Parses the request bodies for service accounts and their tokens.</summary>
internal static class AccountRequestParser
{
    /// <summary>Reads a service account and the version that it replaces. Validation errors are added to <paramref name="body"/>.</summary>
    public static (ServiceAccount Account, bool? IsReadOnly, long? Version) ReadAccount(string name, JsonBody body, Actor caller, DateTimeOffset now)
    {
        var kind = body.OneOf<AccountKind>("kind", "The account type: 'account' for a script or service, or 'agent' for an AI agent", required: true);
        var account = new ServiceAccount
        {
            Name = name,
            Kind = kind ?? default,
            Owner = body.ReadName("owner",
                "The person responsible for the account (default: the caller). This person cannot approve the account's runs",
                ServiceAccountRules.MaxOwnerLength)
                ?? caller.Person,
            Team = body.ReadName("team", "The team to contact about this account", ServiceAccountRules.MaxOwnerLength),
            Description = body.ReadMaskedString("description", "The purpose of the account", ServiceAccountRules.MaxTextLength),
            Roles = RemoveDuplicates(
                body.ReadNameList("roles", "Roles: viewer, operator or both (default: operator)", 10, ServiceAccountRules.MaxOwnerLength))
                ?? [Application.Accounts.Roles.Operator],
            Runbooks = RemoveDuplicates(body.ReadNameList(
                "runbooks", "Allowed runbook IDs or patterns such as rb-disk-* (default: all runbooks)",
                    ServiceAccountRules.MaxRunbooks, ServiceAccountRules.MaxRunbookPatternLength)
                ?.Select(id => RunbookIds.Normalize(id)).ToList()) ?? [],
            Environments = [.. body.ReadEnumList<TargetEnvironment>("environments",
                "Allowed environments (default: all)", 10, 20, "each").Distinct().Order()],
            ExpiresAt = body.ReadTimestamp("expires_at", "When the account expires (default: never)"),
            StartsPerDay = body.ReadInt32(
                "starts_per_day", "Maximum number of runs per 24 hours (default: 50 for an AI agent, otherwise unlimited)", 1,
                ServiceAccountRules.MaxStarts)
                ?? (kind == AccountKind.Agent ? ServiceAccount.DefaultAiAgentStartsPerDay : null),
            StartsPerHostPerDay = body.ReadInt32(
                "starts_per_host_per_day", "Maximum number of runs per host per 24 hours", 1, ServiceAccountRules.MaxStarts),
            ReadsPerDay = body.ReadInt32(
                "reads_per_day", "Maximum number of proven reads per 24 hours (default: unchanged, or 20 times starts_per_day for a new account)", 1,
                ServiceAccountRules.MaxStarts),
        };
        var isReadOnly = body.Flag("read_only", "Allow only runs that are proven to change nothing (default: unchanged, or false for a new account)");
        foreach (var (field, message) in ServiceAccountRules.GetValidationErrors(account, now)) body.Fail(field, message);
        return (account, isReadOnly, body.ReadExpectedVersion());
    }

    /// <summary>Reads the expiry time for a new token. Validation errors are added to <paramref name="body"/>.</summary>
    public static DateTimeOffset ReadTokenExpiry(JsonBody body, DateTimeOffset now)
    {
        var expiresAt = body.ReadTimestamp("expires_at",
            "When the token expires, at most 366 days from now (default: in 90 days)") ?? now + ServiceAccountRules.DefaultTokenLifetime;
        if (expiresAt <= now || expiresAt > now + ServiceAccountRules.MaxTokenLifetime)
            body.Fail("expires_at", $"must be in the future, and at most {ServiceAccountRules.MaxTokenLifetime.TotalDays} days from now");
        return expiresAt;
    }

    private static ImmutableArray<string>? RemoveDuplicates(List<string>? names) =>
        names is null ? null : [.. names.Distinct(StringComparer.Ordinal)];
}
