using System.Reflection;
using Cavra.Actors.Grains.Sessions;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Hosting;

/// <summary>
/// Reminders store grain type names, and a worker that stays up during an upgrade sends interface names, so neither may change when a
/// C# type is renamed.
/// </summary>
public class OrleansNameTests
{
    [Fact]
    public void GrainClasses_EveryClass_DeclaresGrainType() =>
        typeof(ExecutionSession).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(Grain)) && type.GetCustomAttribute<GrainTypeAttribute>() is null)
            .ShouldBeEmpty();

    [Fact]
    public void GrainClasses_ReleasedTypeNames_AreStillDeclared()
    {
        string[] released =
        [
            "agentworker", "approvaltask", "auditdelivery", "auditworker", "breakglass", "dispatch", "drillschedule", "executionsession",
            "featureflags", "handoff", "hookreceiver", "recovery", "runbookcatalog", "schedule", "source", "targetlocks", "workerdirectory",
        ];

        var declared = typeof(ExecutionSession).Assembly.GetTypes()
            .Select(type => type.GetCustomAttribute<GrainTypeAttribute>()?.GetGrainType(null!, type).ToString());

        released.ShouldBeSubsetOf(declared);
    }

    [Fact]
    public void GrainInterfaces_UnlessReleasedWithoutAlias_DeclareAlias() =>
        typeof(IExecutionSession).Assembly.GetTypes()
            .Where(type => type.IsInterface && type.IsAssignableTo(typeof(IAddressable)) && !type.GetCustomAttributes<AliasAttribute>().Any())
            .Select(type => $"{type.FullName}, {type.Assembly.GetName().Name}")
            .ShouldBe(["Cavra.Actors.Workers.IAgentChannel, Cavra.Actors.Grains.Abstractions"]);
}
