using System.ComponentModel;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Extracts the declared outputs of a successful step. The values are redacted like the step's logs, so a secret is never passed on as an
/// output.
/// </summary>
internal static class FoundOutputs
{
    private const int LongestFile = 1024 * 1024;

    internal static bool AreWanted(StepRun step) => !step.IsRollback && step.Planned is { Outputs.IsDefaultOrEmpty: false };

    /// <summary>
    /// Returns the step's outputs in declaration order. Returns a default array if the step declares none or if extraction fails.
    /// </summary>
    /// <param name="step">The step. All of its processes must have exited.</param>
    /// <param name="stdout">Returns the redacted tail of standard output.</param>
    /// <param name="missing">The reason why extraction failed. It never contains a secret.</param>
    internal static ImmutableArray<NamedValue> Of(StepRun step, Func<string> stdout, out string? missing)
    {
        missing = null;
        if (!AreWanted(step))
            return default;
        var found = ImmutableArray.CreateBuilder<NamedValue>();
        foreach (var rule in step.Planned!.Outputs)
        {
            var text = rule.File is { } file ? File(step, file, out missing) : stdout();
            if (!rule.Ignore.IsDefault && text?.Length >= Expectation.TailCharacters - 1)
            {
                // Only the tail of the output is available, but an approval must cover all of it.
                missing = "the step printed more than 1 MiB, which is too much to compare";
                return default;
            }

            if (text is not null && StepOutputReader.Read(rule, text, out missing) is { } value)
            {
                if (!step.Hosts.IsEmpty && value.Length > HostData.MaxLength)
                {
                    missing = $"the output {rule.Name} has {value.Length} characters, but the limit for host outputs is {HostData.MaxLength}";
                    return default;
                }

                found.Add(new NamedValue(rule.Name, value));
                continue;
            }

            missing = $"the output {rule.Name} was not found: {missing}";
            return default;
        }

        return found.DrainToImmutable();
    }

    private static string? File(StepRun step, string name, out string? problem)
    {
        problem = null;
        var path = Path.Combine(step.WorkFolder, name);
        try
        {
            // There is no race between this check and the read, because all of the step's processes have exited.
            if (!FileFacts.Of(path).IsPlainFile)
            {
                problem = $"{name} is not a regular file";
                return null;
            }

            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            if (file.Length > LongestFile)
            {
                problem = $"{name} is larger than 1 MiB";
                return null;
            }

            using var reader = new StreamReader(file, Encoding.UTF8);
            return step.Redactor.Text(reader.ReadToEnd());
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or Win32Exception)
        {
            problem = $"the step did not create a readable file {name}";
            return null;
        }
    }
}
