using System.Text.RegularExpressions;
using Cavra.Actors.Operations;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>A format gate names its <see cref="FormatFeature"/>, because the number of a level does not say what it switches.</summary>
public sealed class FormatGateTests
{
    private const string FeatureList = "src/Core/Contracts/Operations/FormatFeature.cs";

    private static readonly string[] Sources = [.. SourceTree.ListFiles("src").Where(file => file != FeatureList)];

    [Fact]
    public void SourceCode_OutsideTheFeatureList_NamesNoOrdinalLevel()
    {
        var ordinals = typeof(FormatLevel).GetFields()
            .Select(field => field.Name)
            .Except([nameof(FormatLevel.Unreported), nameof(FormatLevel.Newest), nameof(FormatLevel.Label)]);
        string[] gates = [.. ordinals.SelectMany(ordinal => new[] { $"FormatLevel.{ordinal}", $"{ordinal}Format" })];

        SourceTree.FindOccurrences(Sources, gates).ShouldBeEmpty("Add a constant to FormatFeature, and pass it to Supports.");
    }

    [Fact]
    public void FeatureList_HasNoUnusedFeature()
    {
        var reference = new Regex(@"FormatFeature\.(?<name>\w+)", RegexOptions.NonBacktracking);
        var used = Sources.SelectMany(SourceTree.ReadLines)
            .SelectMany(line => reference.Matches(line))
            .Select(match => match.Groups["name"].Value);

        typeof(FormatFeature).GetFields().Select(field => field.Name).Except(used).ShouldBeEmpty();
    }
}
