using System.Reflection;

namespace Cavra.Actors.Grains.Abstractions.Tests;

internal static class GrainMethodExtensions
{
    /// <summary>Returns the name that identifies a grain method between releases: its alias, if it has one.</summary>
    public static string GetWireName(this MethodInfo method) => method.GetCustomAttribute<AliasAttribute>()?.Alias ?? method.Name;
}
