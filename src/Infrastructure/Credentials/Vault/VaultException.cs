namespace Cavra.Actors.Credentials.Vault;

/// <summary>
/// Vault refused or could not be asked. The message is our own words with the status: what Vault says could hold what nobody should read.
/// </summary>
public sealed class VaultException : Exception
{
    /// <summary>Makes one.</summary>
    /// <param name="message">What to tell the operator.</param>
    /// <param name="status">HTTP status, or null when there was no answer.</param>
    public VaultException(string message, int? status = null)
        : base(message) => Status = status;

    /// <summary>HTTP status, or null when there was no answer.</summary>
    public int? Status { get; }

    /// <summary>Whether the same call may succeed a moment later.</summary>
    public bool IsTransient => Status is null or 412 or 429 or >= 500;
}
