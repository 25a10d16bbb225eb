using System.Diagnostics;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Runbooks.Tests.HostChanges;

/// <summary>Host scripts share their variables, so ShellCheck can find an unassigned one only after they are put together.</summary>
public sealed class AssembledScriptTests
{
    /// <summary>
    /// The variables that ShellCheck is expected to report. <c>approved</c> and <c>login_id</c> are set by code that the host prints. The others
    /// occur only in functions that the script includes but never calls.
    /// </summary>
    private static readonly Dictionary<string, string> ExpectedVariables = new(StringComparer.Ordinal)
    {
        ["check"] = "lifetime step automatic",
        ["compose limit"] = "approved tab",
        ["compose list"] = "approved",
        ["guard"] = "protected_reason hint",
        ["guard undo"] = "protected_reason hint",
        ["guarded undo"] = "hint anchored",
        ["host test"] = "entry now lifetime requests",
        ["inspection"] = "login_id lifetime requests automatic step",
        ["limit"] = "approved",
        ["list"] = "approved",
        ["merging undo"] = "protected_reason hint anchored",
        ["observe"] = "max_bytes protected_reason",
        ["restore"] = "protected_reason hint anchored",
        ["sources"] = "max_bytes",
        ["undo"] = "protected_reason hint anchored",
        ["upload"] = "max_bytes",
    };

    public static TheoryData<string> Uses => [.. AssembledScriptSamples.Uses];

    [Fact]
    public void Samples_Together_ContainEveryPart()
    {
        var programs = AssembledScriptSamples.Uses.SelectMany(AssembledScriptSamples.ListPrograms).ToList();

        var missing = AssembledScriptSamples.Parts.Where(part => !programs.Exists(program => program.Contains(part.Value, StringComparison.Ordinal)));

        missing.Select(part => part.Key).ShouldBeEmpty("add a step that uses them to AssembledScriptSamples");
    }

    [Theory]
    [Trait("Tier", "Slow")]
    [MemberData(nameof(Uses))]
    public async Task ShellCheck_AssembledScript_FindsNoUnassignedVariable(string use)
    {
        var script = string.Concat(AssembledScriptSamples.ListPrograms(use).Select(program => $"(\n{program}\n)\n"));
        var expected = ExpectedVariables.GetValueOrDefault(use, "").Split(' ', StringSplitOptions.RemoveEmptyEntries);

        var findings = await RunShellCheckAsync(script);

        findings.Select(finding => finding.Split(" is referenced but not assigned")[0]).ShouldBe(expected, ignoreOrder: true);
    }

    /// <summary>Returns the messages about unassigned variables (SC2154) and syntax errors (SC1072).</summary>
    private static async Task<List<string>> RunShellCheckAsync(string script)
    {
        string[] arguments = ["--norc", "--shell=bash", "--format=json", "--include=SC2154,SC1072", "-"];
        var startInfo = new ProcessStartInfo(TestPrograms.Require("shellcheck"), arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(startInfo)!;
        await process.StandardInput.WriteAsync(script);
        process.StandardInput.Close();
        using var report = JsonDocument.Parse(await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken));
        return [.. report.RootElement.EnumerateArray().Select(finding => finding.GetProperty("message").GetString()!)];
    }
}
