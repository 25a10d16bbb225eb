namespace Cavra.Actors.Credentials.Vault;

/// <summary>Vault refused a call or is unavailable. Where the message quotes Vault, the quote is bounded and redacted.</summary>
public sealed class VaultException : Exception
{
    /// <summary>Makes one.</summary>
    /// <param name="message">What to tell the operator.</param>
    /// <param name="status">HTTP status, or null when there was no answer.</param>
    public VaultException(string message, int? status = null)
        : base(message) => Status = status;

    /// <summary>HTTP status, or null when there was no answer.</summary>
    public int? Status { get; }

    /// <summary>The call's <c>request.id</c> in Vault's audit log. Vault returns none with most errors, including 403.</summary>
    public string? RequestId { get; init; }

    /// <summary>Whether the same call may succeed a moment later.</summary>
    public bool IsTransient => Status is null or 412 or 429 or >= 500;
}
