using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Policy;

/// <summary>The result of validating a policy file before it is activated.</summary>
/// <param name="Problems">Errors that make the policy unusable; empty if the policy is valid.</param>
/// <param name="Doubts">Warnings about rules that are valid but probably unintended.</param>
public sealed record PolicyCheck(ImmutableArray<RunbookProblem> Problems, ImmutableArray<PolicyDoubt> Doubts);

/// <summary>A warning about a part of a policy that is probably unintended.</summary>
/// <param name="Line">The line number in the policy file.</param>
/// <param name="Message">A human-readable description of the warning.</param>
public sealed record PolicyDoubt(int Line, string Message);
