using Xunit.v3;

namespace Cavra.Actors.Nightly;

/// <summary>
/// Leaves a slow test to the nightly run, because cheaper tests check its behavior in every run. It still runs if you select it by name.
/// </summary>
/// <param name="tests">Those tests, each as <c>Class.Method</c>.</param>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class CoveredByAttribute(params string[] tests) : Attribute, ITraitAttribute
{
    public string[] Tests { get; } = tests;

    public IReadOnlyCollection<KeyValuePair<string, string>> GetTraits() => [new("Run", "Nightly")];
}
