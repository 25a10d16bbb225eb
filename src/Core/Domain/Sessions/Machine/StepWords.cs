namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Steps by their numbers, as people read them.</summary>
internal static class StepWords
{
    /// <summary><c>step 2</c>, or <c>steps 1, 2</c>.</summary>
    internal static string Of(IReadOnlyList<int> numbers) => numbers.Count == 1 ? $"step {numbers[0]}" : "steps " + string.Join(", ", numbers);
}
