using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Policy;

/// <summary>What is to be said of a policy's text before it counts.</summary>
/// <param name="Problems">Why it cannot be used; none when it can.</param>
/// <param name="Doubts">What can be used and is probably not meant.</param>
public sealed record PolicyCheck(ImmutableArray<RunbookProblem> Problems, ImmutableArray<PolicyDoubt> Doubts);

/// <summary>Something that is probably not meant.</summary>
/// <param name="Line">Its line in the text.</param>
/// <param name="Message">What, in plain words.</param>
public sealed record PolicyDoubt(int Line, string Message);
