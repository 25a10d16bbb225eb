using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Changes;

/// <summary>Writes text that the worker produced as if a command had printed it.</summary>
internal static class ChangeOutputExtensions
{
    /// <summary>Writes to the standard output of the invocation's host, and returns the redacted text.</summary>
    internal static async Task<string> WriteOutputAsync(this CommandInvocation invocation, string text, string stream = "stdout")
    {
        const int MaxLength = StepExpectationEvaluator.MaxSearchedChars;
        using var output = new RedactingOutputDecoder(stream, MaxLength, invocation.Step.Redactor.OpenStream(), invocation.Host?.Name);
        using var source = new MemoryStream(Encoding.UTF8.GetBytes(text));
        await invocation.Pump.PumpStreamAsync(source, output);
        return output.GetTail(MaxLength);
    }

    /// <summary>Writes a preview's text, and adds the digest that approvals are bound to.</summary>
    /// <param name="ignoredNotes">Text that the digest does not cover at the end of a heading.</param>
    /// <param name="hiddenText">Text that the digest covers, but that is not shown.</param>
    internal static async Task<StepExecutionResult> CompletePreviewAsync(
        this CommandInvocation invocation, StepExecutionResult result, string text, string[]? ignoredNotes = null, string hiddenText = "")
    {
        return invocation.AddDigest(result, await invocation.WriteOutputAsync(text), ignoredNotes, hiddenText);
    }

    /// <summary>Adds the digest of a masked preview to its result, without writing it.</summary>
    internal static StepExecutionResult AddDigest(
        this CommandInvocation invocation, StepExecutionResult result, string shown, string[]? ignoredNotes, string hiddenText)
    {
        var compared = shown.Split('\n').Select(line => RemoveNote(line, ignoredNotes ?? []));
        var outputs = StepOutputExtractor.ExtractOutputs(invocation.Step, () => string.Join('\n', compared) + hiddenText, out var problem);
        return problem is null
            ? result with { Outputs = outputs, StdoutTail = shown[^Math.Min(shown.Length, SandboxStepExecutor.ResultTailCharacters)..] }
            : result with { Outcome = StepOutcome.Failed, Reason = StepReason.ExpectationFailed, Detail = problem };
    }

    private static string RemoveNote(string line, string[] notes)
    {
        var isHeading = line is [>= 'a', ..];
        var note = Array.Find(notes, note => line.EndsWith(note, StringComparison.Ordinal));
        return isHeading && note is not null ? line[..^note.Length] : line;
    }
}
