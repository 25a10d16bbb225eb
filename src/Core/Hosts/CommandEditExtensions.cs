using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts;

/// <summary>Decodes the stored text of an edit.</summary>
public static class CommandEditExtensions
{
    extension(StepCommand command)
    {
        /// <summary>The edit that the command stands for, or null.</summary>
        public FileEditCommand? Edit => command.Shell ? FileEditCommand.Parse(command.Argv[0]) : null;
    }
}
