namespace Cavra.Actors.Evidence.Signing;

/// <summary>Thrown when evidence cannot currently be signed. The message contains no secrets and can be shown to the caller.</summary>
public sealed class EvidenceSigningException(string message, Exception? cause = null) : IOException(message, cause);
