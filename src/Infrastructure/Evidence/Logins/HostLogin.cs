using Cavra.Actors.Evidence.Controls;

namespace Cavra.Actors.Evidence.Logins;

/// <summary>A message and its time, by the host's clock.</summary>
internal readonly record struct LoginEvent(DateTimeOffset At, LoginMessage Message);

/// <summary>A login that a host's log records.</summary>
internal sealed class HostLogin(DateTimeOffset at, LoginMessage message)
{
    /// <summary>When it began, by the host's clock.</summary>
    public DateTimeOffset At { get; } = at;

    /// <summary>Who logged in, from where and how.</summary>
    public LoginMessage Message { get; } = message;

    /// <summary>When it ended; null when the log does not say.</summary>
    public DateTimeOffset? End { get; set; }

    /// <summary>Its sudo commands, oldest first.</summary>
    public List<LoginEvent> Commands { get; } = [];

    /// <summary>The run that explains it, and what shows that; null when none does.</summary>
    public (RunStory Run, Proof Proof)? Cause { get; set; }

    /// <summary>Creates a placeholder for a sudo command whose login is not in the log.</summary>
    public static HostLogin CreateForCommand(LoginEvent command) =>
        new(command.At, new(LoginMessageKind.Sudo) { Account = command.Message.Account, From = "an unrecorded login" })
        {
            End = command.At,
            Commands = { command },
        };
}
