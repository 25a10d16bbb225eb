namespace Cavra.Actors.Credentials.Vault;

/// <summary>Thrown when Vault rejects a call or is unavailable. Any text quoted from Vault is truncated and redacted.</summary>
public sealed class VaultException : Exception
{
    /// <summary>Creates an exception with a message for the operator.</summary>
    /// <param name="status">The HTTP status code, or null if there was no response.</param>
    public VaultException(string message, int? status = null)
        : base(message) => Status = status;

    /// <summary>The HTTP status code, or null if there was no response.</summary>
    public int? Status { get; }

    /// <summary>The call's <c>request.id</c> in Vault's audit log. Vault omits it from most errors, including 403.</summary>
    public string? RequestId { get; init; }

    /// <summary>Whether retrying the same call may succeed.</summary>
    public bool IsTransient => Status is null or 412 or 429 or >= 500;
}
