namespace Cavra.Actors.Evidence.Logins;

/// <summary>What a message means for the audit. Messages of the same second are processed in this order.</summary>
internal enum LoginMessageKind
{
    /// <summary>Someone logged in, over SSH or at a console.</summary>
    Login,

    /// <summary>PAM opened a session for an SSH login, which should have its own line.</summary>
    SshSessionOpened,

    /// <summary>Someone ran a command with sudo, or tried to.</summary>
    Sudo,

    /// <summary>A connection or session ended.</summary>
    Logout,

    /// <summary>It looks like a login or a sudo command, but its format is unknown.</summary>
    Unparsed,
}

/// <summary>A parsed log message. Equal messages of the same host and second are one event that was read twice.</summary>
internal sealed record LoginMessage(LoginMessageKind Kind)
{
    /// <summary>The account; empty if the message does not name it.</summary>
    public string Account { get; init; } = "";

    /// <summary>The client's address, or a local service such as <c>login</c>.</summary>
    public string From { get; init; } = "";

    /// <summary>The client's port; null if the message names none.</summary>
    public int? Port { get; init; }

    /// <summary>The ID of the process that owns the session.</summary>
    public string Process { get; init; } = "";

    /// <summary>Whether a public key or certificate was used. Runs log in no other way.</summary>
    public bool UsesKey { get; init; }

    /// <summary>For a login, the authentication method or key. For sudo, the target account and the command.</summary>
    public string Description { get; init; } = "";

    /// <summary>The certificate's key ID; empty without a certificate.</summary>
    public string Certificate { get; init; } = "";

    /// <summary>The certificate's serial number.</summary>
    public string Serial { get; init; } = "";
}
