using Cavra.Actors.Accounts;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Domain.Accounts;

/// <summary>What an account's fields may hold, and what an account may do.</summary>
public static class AccountRules
{
    /// <summary>Most tokens of an account that are in force at once: the old one and its successor.</summary>
    public const int MaxLiveTokens = 2;

    /// <summary>Most entries of an account's list of runbooks.</summary>
    public const int MaxRunbooks = 100;

    /// <summary>Most characters of such an entry: the longest id of a runbook.</summary>
    public const int MaxRunbook = 128;

    /// <summary>Most characters of a person's or a team's name.</summary>
    public const int MaxOwner = 200;

    /// <summary>Most characters of a description or a reason.</summary>
    public const int MaxText = 500;

    /// <summary>Largest budget of starts; an account that needs more has none.</summary>
    public const int MaxStarts = 10_000;

    /// <summary>The longest life of a token.</summary>
    public static readonly TimeSpan LongestToken = TimeSpan.FromDays(366);

    /// <summary>The life of a token when nobody says another.</summary>
    public static readonly TimeSpan DefaultToken = TimeSpan.FromDays(90);

    /// <summary>The roles that an account may hold: those that decide nothing.</summary>
    public static readonly ImmutableArray<string> Roles = ["viewer", "operator"];

    private static readonly ImmutableArray<string> ReservedPrefixes = [ServiceAccount.SubjectPrefix, "schedule:", "hook:", "worker:"];

    /// <summary>
    /// Whether a subject is one that the orchestrator gives itself: no token of an issuer may name it, and no account may belong to it.
    /// </summary>
    public static bool IsReserved(string subject) =>
        subject.Equals("system", StringComparison.OrdinalIgnoreCase)
        || ReservedPrefixes.Any(p => subject.StartsWith(p, StringComparison.OrdinalIgnoreCase));

    /// <summary>What is wrong with an account, by field; none when it may be stored.</summary>
    public static IEnumerable<(string Field, string Message)> Problems(ServiceAccount account, DateTimeOffset now)
    {
        if (!IsName(account.Name))
            yield return (
                "name",
                "must start with a lowercase letter or digit, contain only lowercase letters, digits, '.', '_' and '-', and have "
                    + $"at most {ServiceAccount.MaxName} characters"
            );
        // GET /api/v1/accounts/agents is another address.
        else if (account.Name == "agents") yield return ("name", "must not be 'agents', which is reserved for all AI agents");
        if (IsReserved(account.Owner)) yield return ("owner", "must be a human user");
        if (account.Roles.IsEmpty) yield return ("roles", $"must include at least one of: {string.Join(", ", Roles)}");
        foreach (var role in account.Roles.Except(Roles))
            yield return (
                "roles",
                $"{HostSelector.Shown(role)} is not allowed: a service account can only have the roles "
                    + $"{string.Join(" and ", Roles)}, and cannot approve steps"
            );
        foreach (var runbook in account.Runbooks.Where(r => !IsPattern(r)))
            yield return ("runbooks", $"'{HostSelector.Shown(runbook)}' is not a runbook ID or a prefix pattern such as rb-disk-*");
        if (account.ExpiresAt <= now) yield return ("expires_at", "must be in the future");
    }

    /// <summary>Why nothing may be asked for by an account now; null when it may ask.</summary>
    public static Refusal? Standing(ServiceAccount account, AgentStop? stop, DateTimeOffset now)
    {
        if (!account.Enabled) return Refusal.Of(ApiError.AccountDisabled, $"Service account {account.Name} is disabled: {account.DisabledReason}");
        if (account.ExpiresAt <= now) return Refusal.Of(ApiError.AccountExpired,
            $"Service account {account.Name} expired at {account.ExpiresAt:u}.");
        return account.Kind == AccountKind.Agent ? Stopped(stop) : null;
    }

    /// <summary>Why no AI agent of a tenant may ask now; null while they may.</summary>
    public static Refusal? Stopped(AgentStop? stop) =>
        stop is null ? null : Refusal.Of(ApiError.AgentsStopped, $"All AI agents were stopped by {stop.By} at {stop.At:u}: {stop.Reason}");

    /// <summary>Why an account may not act on runs of a runbook in an environment; null when it may. What is not known yet is not judged.</summary>
    public static Refusal? Scope(ServiceAccount account, string? runbook, TargetEnvironment? environment)
    {
        if (runbook is not null && !account.Runbooks.IsEmpty && !account.Runbooks.Any(p => Fits(p, runbook)))
            return Refusal.Of(
                ApiError.AccountScope,
                $"Service account {account.Name} is not allowed to run {runbook}. Allowed runbooks: {string.Join(", ", account.Runbooks)}."
            );
        return environment is not { } wanted || account.Environments.IsEmpty || account.Environments.Contains(wanted)
            ? null
            : Refusal.Of(
                ApiError.AccountScope,
                $"Service account {account.Name} is not allowed in {wanted.WireName()}. Allowed environments: "
                    + $"{string.Join(", ", account.Environments.Select(e => e.WireName()))}."
            );
    }

    /// <summary>Whether a text may be a name.</summary>
    public static bool IsName(string text) =>
        text.Length is > 0 and <= ServiceAccount.MaxName && IsLetterOrDigit(text[0]) && text.All(c => IsLetterOrDigit(c) || c is '.' or '-' or '_');

    private static bool IsLetterOrDigit(char c) => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c);

    private static bool IsPattern(string text)
    {
        var start = text.EndsWith('*') ? text[..^1] : text;
        return text.Length is > 0 and <= MaxRunbook && start.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            && (start.StartsWith("rb-", StringComparison.Ordinal) || text == "*");
    }

    private static bool Fits(string pattern, string runbook) =>
        pattern.EndsWith('*') ? runbook.StartsWith(pattern[..^1], StringComparison.Ordinal) : runbook == pattern;
}
