namespace Cavra.Actors.CommandAnalysis.Proof;

/// <summary>One command, or several that are joined by pipes.</summary>
/// <param name="Start">The offset of its first character in the script.</param>
/// <param name="Joiner">The <c>&amp;&amp;</c> or <c>||</c> before it, or null.</param>
/// <param name="Depth">1 at the top level, and one more in each compound command or substitution.</param>
/// <param name="Statements">Its commands, including nested ones.</param>
internal sealed record ShellPipeline(int Start, int End, string? Joiner, int Depth, List<ShellStatement> Statements, bool HasPipe);
