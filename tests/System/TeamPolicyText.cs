using Cavra.Actors.Policy.Rules;

namespace Cavra.Actors.SystemTests;

/// <summary>Writes team policies for tests that turn on single approval settings.</summary>
internal static class TeamPolicyText
{
    /// <summary>Returns the policy with those of the preset's looser settings turned off that it does not mention and release 1.3.0 lacked.</summary>
    public static string Narrow(string policy) => PolicyData.LoadStored(policy, out _)!.ExplicitText;
}
