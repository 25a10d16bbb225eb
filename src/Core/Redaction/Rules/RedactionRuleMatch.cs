namespace Cavra.Actors.Redaction.Rules;

/// <summary>The byte range that one rule would mask.</summary>
internal sealed record RedactionRuleMatch(string Rule, int Start, int End);
