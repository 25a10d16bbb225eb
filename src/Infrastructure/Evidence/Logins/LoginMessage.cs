namespace Cavra.Actors.Evidence.Logins;

/// <summary>The type of a login-related log message. Messages with the same timestamp second are processed in this order.</summary>
internal enum LoginMessageKind
{
    /// <summary>A user logged in over SSH or at a console.</summary>
    Login,

    /// <summary>PAM opened a session for an SSH login. The login itself should have a separate log line.</summary>
    SshSessionOpened,

    /// <summary>A user ran or attempted to run a command with sudo.</summary>
    Sudo,

    /// <summary>A connection or session ended.</summary>
    Logout,

    /// <summary>The message resembles a login or a sudo command, but its format is unknown.</summary>
    Unparsed,
}

/// <summary>A parsed log message. Equal messages from the same host in the same second are treated as duplicates of one event.</summary>
internal sealed record LoginMessage(LoginMessageKind Kind)
{
    /// <summary>The username, or empty if the message has none.</summary>
    public string Account { get; init; } = "";

    /// <summary>The client's address, or a local service such as <c>login</c>.</summary>
    public string Origin { get; init; } = "";

    /// <summary>The client's port, or null if the message has none.</summary>
    public int? Port { get; init; }

    /// <summary>The ID of the process that owns the login session.</summary>
    public string ProcessId { get; init; } = "";

    /// <summary>Whether the login used a public key or certificate, the only methods that Cavra uses.</summary>
    public bool UsesKey { get; init; }

    /// <summary>For a login, the authentication method or key. For sudo, the target account and the command.</summary>
    public string Description { get; init; } = "";

    /// <summary>The certificate's key ID, or empty if no certificate was used.</summary>
    public string CertificateKeyId { get; init; } = "";

    /// <summary>The certificate's serial number.</summary>
    public string Serial { get; init; } = "";
}
