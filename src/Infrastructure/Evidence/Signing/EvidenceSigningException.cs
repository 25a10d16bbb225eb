namespace Cavra.Actors.Evidence.Signing;

/// <summary>Evidence cannot be signed at the moment. The message contains no secret and can be shown to the caller.</summary>
public sealed class EvidenceSigningException(string message, Exception? cause = null) : IOException(message, cause);
