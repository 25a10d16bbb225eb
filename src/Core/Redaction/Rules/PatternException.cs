namespace Cavra.Actors.Redaction.Rules;

/// <summary>A pattern cannot be used; the message says why.</summary>
internal sealed class PatternException(string message) : Exception(message);
