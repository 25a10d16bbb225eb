using Cavra.Actors.Policy.Cases;
using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.Policy;

/// <summary>An unchanged policy file from an earlier release must still give the verdicts that the test cases of that release expect.</summary>
public sealed class PolicyBackwardCompatibilityTests
{
    [Theory]
    [InlineData("6e0db432")]
    [InlineData("bbfbe69c")]
    [InlineData("cba4f6c1")]
    [InlineData("5cbca014")]
    public void Evaluate_EarlierReleasePolicyAndCases_KeepsVerdicts(string release)
    {
        var data = PolicyData.Load(ReadReleaseFile("data.yaml"), out _).ShouldNotBeNull();
        var rows = PolicyCaseParser.Parse(ReadReleaseFile("cases.yaml"), out _).ShouldNotBeNull();

        var mismatches = rows.SelectMany(row => PolicyCaseParser.Columns.Zip(row.ExpectedVerdicts)
            .Select(column => row.Evaluate(column.First, data).DescribeMismatch(row, column.Second) is { } text ? $"line {row.Line}: {text}" : null));

        rows.Length.ShouldBeGreaterThan(400);
        // One difference is intended: since bbfbe69c, policy denies network access under prod-critical, whose sandbox never had network
        // access.
        mismatches.OfType<string>().Where(text => !text.Contains("does not allow network access for steps on the worker", StringComparison.Ordinal)).ShouldBeEmpty();

        string ReadReleaseFile(string name) => File.ReadAllText(RepositoryPaths.GetPath("tests", "Stored", "policies", release, name));
    }
}
