using System.ComponentModel;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Redaction;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Databases;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Extracts the declared outputs of a successful step. The values are redacted like the step's logs, so a secret is never passed on as an
/// output.
/// </summary>
internal static class StepOutputExtractor
{
    private const int MaxFileBytes = 1024 * 1024;

    internal static bool ShouldExtractOutputs(StepExecution step) => !step.IsRollback && step.Planned is { Outputs.IsDefaultOrEmpty: false };

    /// <summary>
    /// Returns the step's outputs in declaration order. Returns a default array if the step declares none or if extraction fails.
    /// </summary>
    /// <param name="step">The step. All of its processes must have exited.</param>
    /// <param name="getStdout">Returns the redacted tail of standard output.</param>
    /// <param name="failureReason">The reason why extraction failed. It never contains a secret.</param>
    /// <param name="columns">The cells that a SQL step's outputs name.</param>
    internal static ImmutableArray<NamedValue> ExtractOutputs(
        StepExecution step, Func<string> getStdout, out string? failureReason, SqlColumnCollector? columns = null)
    {
        failureReason = null;
        if (!ShouldExtractOutputs(step))
            return default;

        var outputs = ImmutableArray.CreateBuilder<NamedValue>();
        foreach (var rule in step.Planned!.Outputs)
        {
            var text = rule.File is { } file ? ReadOutputFile(step, file, out failureReason) : getStdout();
            // Only the tail of the output is available, but an approval or a list must cover all of it.
            if ((!rule.Ignore.IsDefault || rule.IsList) && text?.Length >= StepExpectationEvaluator.MaxSearchedChars - 1)
            {
                var use = rule.IsList ? $"the list {rule.Name}" : "a preview comparison";
                failureReason = $"the step printed more than 1 MiB of output, which is too large for {use}";
                return default;
            }

            string? value = null;
            if (rule.Column is not null && columns is not null)
                value = columns.ExtractValue(rule, step.Redactor.MaskText, out failureReason);
            else if (text is not null)
                value = StepOutputReader.ExtractValue(rule, text, out failureReason);
            failureReason = value is null ? $"the output {rule.Name} was not found: {failureReason}" : FindValueProblem(step, rule, value);
            if (failureReason is not null)
                return default;
            outputs.Add(new(rule.Name, value!));
        }

        return outputs.DrainToImmutable();
    }

    private static string? FindValueProblem(StepExecution step, StepOutputRule rule, string value)
    {
        var limit = StepOutputReader.GetMaxLength(step.Planned!, rule);
        if (value.Length <= limit)
            return DescribeWrittenMask(step, rule.Name, value);
        var kind = rule.IsList ? "this list" : "per-host outputs";
        return $"the output {rule.Name} has {value.Length} characters, but the limit for {kind} is {limit}";
    }

    /// <summary>Only this step knows whether it masked anything, so it fails in place of the step that would write the mask.</summary>
    private static string? DescribeWrittenMask(StepExecution step, string name, string value)
    {
        if (step.Redactor.Counts.IsEmpty || !MaskFinder.MayContainMask(value))
            return null;
        if (WrittenValueAnalyzer.FindWritingStep(step.Planned!, name, step.LaterSteps) is not { } writer)
            return null;
        return $"the output {name} contains a masked secret, which step {writer.Number} would use as *** in a change. "
            + "Read the value in the step that needs it, or narrow the output with a pattern";
    }

    private static string? ReadOutputFile(StepExecution step, string name, out string? problem)
    {
        problem = null;
        var path = Path.Combine(step.WorkFolder, name);
        try
        {
            // There is no race between this check and the read, because all of the step's processes have exited.
            if (!LinuxFileStatus.FromPath(path).IsRegularFile)
            {
                problem = $"{name} is not a regular file";
                return null;
            }

            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (file.Length > MaxFileBytes)
            {
                problem = $"{name} is larger than 1 MiB";
                return null;
            }

            using var reader = new StreamReader(file, Encoding.UTF8);
            return step.Redactor.MaskText(reader.ReadToEnd());
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or Win32Exception)
        {
            problem = $"the step did not create a readable file named {name}";
            return null;
        }
    }
}
