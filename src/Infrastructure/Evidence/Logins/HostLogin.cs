using Cavra.Actors.Evidence.Controls;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>A parsed log message and its time according to the host's clock.</summary>
internal readonly record struct LoginEvent(DateTimeOffset At, LoginMessage Message);

/// <summary>A command that ran over the login of an earlier session.</summary>
/// <param name="From">When the command was sent to the worker.</param>
/// <param name="Until">When the command ended.</param>
internal sealed record LoginReuse(SessionAuditTrail Run, FindingProof Proof, DateTimeOffset From, DateTimeOffset Until);

/// <summary>A login recorded in a host's log.</summary>
internal sealed class HostLogin(DateTimeOffset startTime, LoginMessage message)
{
    /// <summary>When the login started, according to the host's clock.</summary>
    public DateTimeOffset StartedAt { get; } = startTime;

    /// <summary>The log message that records the user, source address and authentication method.</summary>
    public LoginMessage Message { get; } = message;

    /// <summary>When the login ended, or null if the log has no logout.</summary>
    public DateTimeOffset? EndedAt { get; set; }

    /// <summary>The sudo commands run during the login, oldest first.</summary>
    public List<LoginEvent> Commands { get; } = [];

    /// <summary>The session that made the login and the supporting proof, or null if no session matches.</summary>
    public (SessionAuditTrail Run, FindingProof Proof)? MatchedSession { get; set; }

    /// <summary>How far the login is outside the time range of the matched step. A closer step replaces the match.</summary>
    public TimeSpan MatchDistance { get; set; }

    /// <summary>The later commands of an investigation that reused the login.</summary>
    public List<LoginReuse> Reuses { get; } = [];

    /// <summary>Creates a placeholder for a sudo command whose login is not in the log.</summary>
    public static HostLogin CreateForCommand(LoginEvent command) =>
        new(command.At, new(LoginMessageKind.Sudo) { Account = command.Message.Account, Origin = "an unrecorded login" })
        {
            EndedAt = command.At,
            Commands = { command },
        };
}
