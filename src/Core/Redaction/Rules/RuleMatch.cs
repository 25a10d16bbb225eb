namespace Cavra.Actors.Redaction.Rules;

/// <summary>The value that one rule would mask, in byte offsets.</summary>
internal sealed record RuleMatch(string Rule, int Start, int End);
