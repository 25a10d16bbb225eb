namespace Cavra.Actors.Redaction.Rules;

/// <summary>Thrown when a redaction pattern is invalid.</summary>
internal sealed class RedactionPatternException(string message) : Exception(message);
