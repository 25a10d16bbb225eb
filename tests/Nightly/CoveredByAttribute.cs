using System.Reflection;
using Xunit.v3;

namespace Cavra.Actors.Nightly;

/// <summary>Skips a slow test except in the nightly run, because cheaper tests check its behavior in every run.</summary>
/// <param name="tests">Those tests, each as <c>Class.Method</c>.</param>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class CoveredByAttribute(params string[] tests) : BeforeAfterTestAttribute
{
    public string[] Tests { get; } = tests;

    public override void Before(MethodInfo methodUnderTest, IXunitTest test) =>
        Assert.SkipUnless(NightlyRun.IsActive, "covered by cheaper tests; set CAVRA_NIGHTLY=1");
}
