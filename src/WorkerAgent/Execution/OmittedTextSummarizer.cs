using System.Security.Cryptography;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>
/// Summarizes the part of a long text that is not shown. The summary contains a digest, so approving a preview also covers the omitted
/// part.
/// </summary>
internal sealed class OmittedTextSummarizer(StepExecution step)
{
    private const int ShownDigestLength = 32;
    private string _digest = "";
    private long _lineCount;

    /// <summary>
    /// Adds omitted text to the summary. Like the preview digest, the digest covers the redacted text without the lines that the preview
    /// ignores.
    /// </summary>
    internal void Append(string redacted)
    {
        var rule = step.Planned!.Outputs.IsDefault ? null : step.Planned.Outputs.FirstOrDefault(output => !output.Ignore.IsDefault);
        var part = StepOutputReader.ExtractValue(rule ?? new StepOutputRule("", null, null, null) { Ignore = [] }, redacted, out _);
        _digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(_digest + part)));
        _lineCount += redacted.AsSpan().Count('\n');
    }

    /// <summary>Returns the summary line that replaces the text added so far, and resets the state.</summary>
    internal string TakeSummary()
    {
        var count = _lineCount == 1 ? "1 more line is" : string.Create(CultureInfo.InvariantCulture, $"{_lineCount} more lines are");
        var summary = $"            [truncated: {count} not shown, digest {_digest[..Math.Min(_digest.Length, ShownDigestLength)]}]\n";
        (_digest, _lineCount) = ("", 0);
        return summary;
    }
}
