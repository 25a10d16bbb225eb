namespace Cavra.Actors.Domain.Sessions.Machine;

internal static class StepNumberFormatter
{
    /// <summary>Formats step numbers for messages, as in <c>step 2</c> or <c>steps 1, 2</c>.</summary>
    internal static string FormatStepNumbers(IReadOnlyList<int> numbers) =>
        numbers.Count == 1 ? $"step {numbers[0]}" : "steps " + string.Join(", ", numbers);
}
