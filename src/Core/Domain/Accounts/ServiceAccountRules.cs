using Cavra.Actors.Accounts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Accounts;

/// <summary>Validation and authorization rules for service accounts.</summary>
public static class ServiceAccountRules
{
    /// <summary>The maximum number of active tokens per account. Two allow rotation: the old token and its replacement.</summary>
    public const int MaxLiveTokens = 2;

    /// <summary>The maximum number of entries in an account's list of allowed runbooks.</summary>
    public const int MaxRunbooks = 100;

    /// <summary>The maximum length of an entry in the list of allowed runbooks. Equals the maximum length of a runbook ID.</summary>
    public const int MaxRunbookPatternLength = 128;

    public const int MaxOwnerLength = 200;

    /// <summary>The maximum length of a description or a reason.</summary>
    public const int MaxTextLength = 500;

    /// <summary>The upper limit of an account's session start budget. An account that needs more must have no budget.</summary>
    public const int MaxStarts = 10_000;

    public static readonly TimeSpan MaxTokenLifetime = TimeSpan.FromDays(366);

    public static readonly TimeSpan DefaultTokenLifetime = TimeSpan.FromDays(90);

    /// <summary>The roles that a service account may have. None of them can approve steps.</summary>
    public static readonly ImmutableArray<string> AllowedRoles = ["viewer", "operator"];

    private static readonly ImmutableArray<string> ReservedPrefixes = [ServiceAccount.SubjectPrefix, "schedule:", "hook:", "worker:"];

    /// <summary>
    /// Returns whether the subject is reserved for Cavra's internal identities. Identity provider tokens must not use such a subject, and
    /// it cannot own an account.
    /// </summary>
    public static bool IsReservedSubject(string subject) =>
        subject.Equals("system", StringComparison.OrdinalIgnoreCase)
        || ReservedPrefixes.Any(p => subject.StartsWith(p, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the account's validation errors by field, or an empty sequence if the account is valid.</summary>
    public static IEnumerable<(string Field, string Message)> GetValidationErrors(ServiceAccount account, DateTimeOffset now)
    {
        if (!IsValidName(account.Name))
            yield return (
                "name",
                "must start with a lowercase letter or digit, contain only lowercase letters, digits, '.', '_' and '-', and have "
                    + $"at most {ServiceAccount.MaxNameLength} characters"
            );
        // This name would collide with the route GET /api/v1/accounts/agents.
        else if (account.Name == "agents") yield return ("name", "must not be 'agents', which is reserved for all AI agents");
        if (IsReservedSubject(account.Owner)) yield return ("owner", "must be a human user");
        if (account.Roles.IsEmpty) yield return ("roles", $"must include at least one of: {string.Join(", ", AllowedRoles)}");
        foreach (var role in account.Roles.Except(AllowedRoles))
            yield return (
                "roles",
                $"{HostSelector.SanitizeForMessage(role)} is not allowed: a service account can only have the roles "
                    + $"{string.Join(" and ", AllowedRoles)}, and cannot approve steps"
            );
        foreach (var runbook in account.Runbooks.Where(r => !IsValidRunbookPattern(r)))
            yield return ("runbooks", $"'{HostSelector.SanitizeForMessage(runbook)}' is not a runbook ID or a prefix pattern such as rb-disk-*");
        if (account.ExpiresAt <= now) yield return ("expires_at", "must be in the future");
    }

    /// <summary>Returns a refusal if the account is disabled, expired or a stopped AI agent; otherwise null.</summary>
    public static Refusal? CheckAccountStatus(ServiceAccount account, AgentStop? aiAgentStop, DateTimeOffset now)
    {
        if (!account.Enabled)
            return Refusal.Create(ApiError.AccountDisabled, $"Service account {account.Name} is disabled: {account.DisabledReason}");
        if (account.ExpiresAt <= now) return Refusal.Create(ApiError.AccountExpired,
            $"Service account {account.Name} expired at {account.ExpiresAt:u}.");
        return account.Kind == AccountKind.Agent ? CheckAiAgentsAllowed(aiAgentStop) : null;
    }

    /// <summary>Returns a refusal if the tenant's AI agents have been stopped; otherwise null.</summary>
    public static Refusal? CheckAiAgentsAllowed(AgentStop? aiAgentStop) =>
        aiAgentStop is null ? null
            : Refusal.Create(ApiError.AgentsStopped, $"All AI agents were stopped by {aiAgentStop.By} at {aiAgentStop.At:u}: {aiAgentStop.Reason}");

    /// <summary>
    /// Returns a refusal if the runbook or environment is outside the account's scope; otherwise null. Null arguments are not checked.
    /// </summary>
    public static Refusal? CheckAccountScope(ServiceAccount account, string? runbook, TargetEnvironment? environment)
    {
        if (runbook is not null && !account.Runbooks.IsEmpty && !account.Runbooks.Any(p => MatchesRunbookPattern(p, runbook)))
            return Refusal.Create(
                ApiError.AccountScope,
                $"Service account {account.Name} is not allowed to run {runbook}. Allowed runbooks: {string.Join(", ", account.Runbooks)}."
            );
        return environment is not { } requested || account.Environments.IsEmpty || account.Environments.Contains(requested)
            ? null
            : Refusal.Create(
                ApiError.AccountScope,
                $"Service account {account.Name} is not allowed in {requested.ToWireName()}. Allowed environments: "
                    + $"{string.Join(", ", account.Environments.Select(e => e.ToWireName()))}."
            );
    }

    /// <summary>Returns the first step that may change something, by its command or by its rollback. Returns null for a read.</summary>
    public static PlannedStep? FindUnprovenStep(SessionPlan plan) =>
        plan.Steps.FirstOrDefault(step =>
            step.Omitted is null && (step is not { IsProvenReadOnly: true, Rollback: null } || KubeStepRules.ReadsSecrets(step)));

    /// <summary>Returns the budget for reads of a new account, or null if the account has no budget.</summary>
    public static int? GetDefaultReadsPerDay(ServiceAccount account)
    {
        if (account.StartsPerDay is { } starts)
            return Math.Min(MaxStarts, starts * ServiceAccount.DefaultReadsPerStart);
        return account.StartsPerHostPerDay is null ? null : MaxStarts;
    }

    public static bool IsValidName(string text) =>
        text.Length is > 0 and <= ServiceAccount.MaxNameLength && IsLowercaseLetterOrDigit(text[0])
            && text.All(c => IsLowercaseLetterOrDigit(c) || c is '.' or '-' or '_');

    private static bool IsLowercaseLetterOrDigit(char c) => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c);

    private static bool IsValidRunbookPattern(string text)
    {
        var prefix = text.EndsWith('*') ? text[..^1] : text;
        return text.Length is > 0 and <= MaxRunbookPatternLength && prefix.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            && (prefix.StartsWith("rb-", StringComparison.Ordinal) || text == "*");
    }

    private static bool MatchesRunbookPattern(string pattern, string runbook) =>
        pattern.EndsWith('*') ? runbook.StartsWith(pattern[..^1], StringComparison.Ordinal) : runbook == pattern;
}
